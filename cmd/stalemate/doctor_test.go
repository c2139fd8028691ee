package main

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// machine makes a machine that has what is asked for: a java command, a
// ZooKeeper, a Docker engine. Everything else is out of sight.
func machine(t *testing.T, java, jars, docker bool) {
	t.Helper()
	dir := t.TempDir()
	write := func(path, text string) {
		path = filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	write("bin/apt-get", "#!/bin/sh\n")
	if java {
		write("java/bin/java", "#!/bin/sh\necho 'openjdk version \"17.0.9\"' >&2\n")
	}
	if jars {
		write("zookeeper/lib/zookeeper-3.9.3.jar", "")
		write("zookeeper/lib/logback-classic-1.2.13.jar", "")
	}
	socket := socketPath(t)
	if docker {
		l, err := net.Listen("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("API-Version", "1.50")
			w.Header().Set("OSType", "linux")
			if strings.Contains(r.URL.Path, "/images/") {
				w.WriteHeader(http.StatusNotFound)
			}
			io.WriteString(w, `{"Version":"28.2.2","ApiVersion":"1.50"}`)
		})}
		go server.Serve(l)
		t.Cleanup(func() { server.Close() })
		// Containers need stalemate for Linux. On another system, doctor would look for Go to build it.
		write("stalemate-for-linux", emptyLinuxProgram(t))
		t.Setenv("STALEMATE_CONTAINER_PROGRAM", filepath.Join(dir, "stalemate-for-linux"))
	}
	t.Setenv("PATH", filepath.Join(dir, "bin"))
	t.Setenv("JAVA_HOME", filepath.Join(dir, "java"))
	t.Setenv("ZOOKEEPER_HOME", filepath.Join(dir, "zookeeper"))
	t.Setenv("DOCKER_HOST", "unix://"+socket)
}

// emptyLinuxProgram returns a static ELF program that consists only of its header.
func emptyLinuxProgram(t *testing.T) string {
	t.Helper()
	header := elf.Header64{Type: uint16(elf.ET_EXEC), Version: uint32(elf.EV_CURRENT)}
	copy(header.Ident[:], elf.ELFMAG)
	header.Ident[elf.EI_CLASS] = byte(elf.ELFCLASS64)
	header.Ident[elf.EI_DATA] = byte(elf.ELFDATA2LSB)
	header.Ident[elf.EI_VERSION] = byte(elf.EV_CURRENT)
	program, err := binary.Append(nil, binary.LittleEndian, header)
	if err != nil {
		t.Fatal(err)
	}
	return string(program)
}

// socketPath returns a path for a Unix socket. Such a path is limited to about 100 bytes. That is too few for t.TempDir,
// which contains the test's name, if TMPDIR is as long as on a Mac.
func socketPath(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "socket-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return filepath.Join(dir, "docker.sock")
}

// doctor runs the command and gives what it prints and its exit code.
func doctor(t *testing.T, args ...string) (string, int) {
	t.Helper()
	var out bytes.Buffer
	c := runcmd.NewDoctor(experiment.Systems())
	c.SetArgs(append([]string{}, args...)) // with nil, cobra takes those of the test
	c.SetOut(&out)
	c.SilenceUsage, c.SilenceErrors = true, true
	err := c.ExecuteContext(t.Context())
	var exit *cli.ExitError
	switch {
	case err == nil:
		return out.String(), exitHolds
	case errors.As(err, &exit):
		return out.String(), exit.Code
	}
	t.Fatal(err)
	return "", 0
}

func TestDoctor(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for _, c := range []struct {
		rule               string
		java, jars, docker bool
		code               int
		want               []string
	}{
		{"all is there", true, true, true, exitHolds, []string{"17.0.9", "3.9.3", "28.2.2", "run zookeeper --on docker will pull", "can run local"}},
		{"Docker is not needed", true, true, false, exitHolds, []string{"absent   Docker", "can run local"}},
		{"Java is", false, true, true, exitFailed, []string{"MISSING  Java", "get it: stalemate doctor --get java", "cannot run local"}},
		{"so are the jars, and a wrong ZOOKEEPER_HOME is named", true, false, true, exitFailed, []string{"MISSING  ZooKeeper", "ZOOKEEPER_HOME", "no such folder"}},
	} {
		t.Run(c.rule, func(t *testing.T) {
			machine(t, c.java, c.jars, c.docker)
			out, code := doctor(t)
			if code != c.code {
				t.Errorf("exit code %d: want %d", code, c.code)
			}
			for _, want := range c.want {
				if !strings.Contains(out, want) {
					t.Errorf("it does not say %q:\n%s", want, out)
				}
			}
		})
	}
}

func TestDoctorWarnsOfAnOldServer(t *testing.T) {
	machine(t, true, true, false)
	server := filepath.Join(os.Getenv("PATH"), "nats-server")
	for version, warns := range map[string]bool{"2.9.10": true, "2.10.29": false} {
		if err := os.WriteFile(server, []byte("#!/bin/sh\necho nats-server: v"+version+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		if out, code := doctor(t); code != exitHolds || strings.Contains(out, "warning: NATS") != warns {
			t.Errorf("NATS %s: exit code %d:\n%s", version, code, out)
		}
	}
}

func TestDoctorAsJSON(t *testing.T) {
	machine(t, true, false, false)
	out, code := doctor(t, "--json")
	var d runcmd.Diagnosis
	if err := json.Unmarshal([]byte(out), &d); err != nil {
		t.Fatal(err)
	}
	if code != exitFailed || d.LocalZooKeeper {
		t.Errorf("exit code %d, local_zookeeper %v: want %d and false", code, d.LocalZooKeeper, exitFailed)
	}
	found := make(map[string]bool)
	for _, f := range d.Findings {
		found[f.Name] = f.Found
		needsAnotherSystem := strings.Contains(f.Note, "Linux") // as disk faults do, also on an old Linux
		if !f.Found && f.Get == "" && !needsAnotherSystem {
			t.Errorf("%s is not found, and nothing says how to get it", f.Name)
		}
	}
	if !found["Java"] || found["ZooKeeper"] || found["Docker engine"] || found["Go"] {
		t.Errorf("found %v: want Java alone", found)
	}
}
