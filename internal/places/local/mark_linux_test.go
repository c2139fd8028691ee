package local

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// daemons are scripts that detach a process, which prints its id. The second one waits for its
// limit, and then has nothing else in common with the node.
var daemons = map[string]string{
	"at once":                `(setsid sh -c 'echo $$; exec sleep 600' &)`,
	"without an environment": `until grep -q "$` + markVariable + `" /proc/self/limits; do :; done; (cd /; env -i setsid sh -c 'echo $$; exec sleep 600 >&- 2>&-' &)`,
}

// withDaemon starts a node, and returns it with its daemon once that has lost its parent.
func withDaemon(t *testing.T, script string) (m *Member, daemon int) {
	t.Helper()
	if _, err := exec.LookPath("setsid"); err != nil {
		t.Skip(err)
	}
	m = &Member{Name: "n", Command: Command{Path: "/bin/sh", Args: []string{"-c", script + "; echo detached; exec sleep 600"}, Log: filepath.Join(t.TempDir(), "log")}}
	if err := m.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Close() })
	await(t, "the daemon", func() bool {
		id, detached := Tail(m.Command.Log, 2), strings.Contains(Tail(m.Command.Log, 2), "detached")
		daemon, _ = strconv.Atoi(strings.TrimSpace(strings.Replace(id, "detached", "", 1)))
		return detached && daemon != 0
	})
	return m, daemon
}

func TestADaemonIsPausedAndKilledWithItsNodeAlone(t *testing.T) {
	for name, script := range daemons {
		t.Run(name, func(t *testing.T) {
			m, daemon := withDaemon(t, script)
			_, other := withDaemon(t, script)
			if err := m.Pause(); err != nil {
				t.Fatal(err)
			}
			await(t, "the daemon to stop", func() bool { return strings.HasPrefix(state(daemon), "T") })
			if err := m.Kill(t.Context()); err != nil {
				t.Fatal(err)
			}
			if state(daemon) != "" || !alive(other) {
				t.Errorf("the daemon is in the state %q, and that of another node in %q", state(daemon), state(other))
			}
		})
	}
}

func TestAProcessOfNobodyIsMarkedInItsLimits(t *testing.T) {
	uid, m := os.Getuid(), newMark()
	p, err := start(Command{Path: "sleep", Args: []string{"600"}, NotRoot: true, Log: filepath.Join(t.TempDir(), "log")}, m)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	limits, err := os.ReadFile("/proc/" + strconv.Itoa(p.Pid()) + "/limits")
	if !strings.Contains(string(limits), m.String()) || os.Getuid() != uid {
		t.Errorf("we are user %d, and its limits lack the mark: %s (%v)", os.Getuid(), limits, err)
	}
}

func TestTheWatchdogKillsDaemons(t *testing.T) {
	for name, script := range daemons {
		t.Run(name, func(t *testing.T) {
			m, daemon := withDaemon(t, script)
			// The watchdog gets another group, so that the end of the node does not do its work.
			g, err := newGuard()
			if err == nil {
				err = g.watch(run(t, "sleep 600").Pid(), m.process.mark)
			}
			if err != nil {
				t.Fatal(err)
			}
			m.process.mu.Lock()
			defer m.process.mu.Unlock()
			g.pipe.Close()
			_ = g.cmd.Wait()
			await(t, "the daemon to end", func() bool { return !alive(daemon) })
		})
	}
}

// A user's command may start a server that is meant to stay.
func TestTheDaemonOfAPlainCommandStays(t *testing.T) {
	if _, err := exec.LookPath("setsid"); err != nil {
		t.Skip(err)
	}
	p := run(t, daemons["at once"]+"; echo detached; exec sleep 600")
	await(t, "the daemon", func() bool { return len(strings.Fields(p.Tail(2))) == 2 })
	daemon, err := strconv.Atoi(strings.TrimSpace(strings.Replace(p.Tail(2), "detached", "", 1)))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Close(); err != nil || !alive(daemon) {
		t.Fatalf("closing: %v; the daemon is in the state %q", err, state(daemon))
	}
	_ = syscall.Kill(daemon, syscall.SIGKILL)
	bury(daemon)
}
