package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/creack/pty"

	"github.com/stalemate-io/stalemate/internal/testing/hosttest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// configureSSH makes ssh read a configuration before that of the hosts, also for the jump host.
func configureSSH(t *testing.T, lines ...string) {
	t.Helper()
	ssh, err := exec.LookPath("ssh")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write(t, dir, "config", strings.Join(lines, "\n")+"\nHost *\nInclude /etc/ssh/ssh_config\n")
	script := fmt.Sprintf("#!/bin/sh\nexec %s -F %s/config \"$@\"\n", ssh, dir)
	if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
}

// interruptAtTerminal runs a command at a terminal, answers each question for a passphrase, and types Ctrl-C during
// the first fault. It returns what the terminal has shown.
func interruptAtTerminal(t *testing.T, c *exec.Cmd, passphrase string) string {
	t.Helper()
	terminal, err := pty.Start(c)
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	shown := make(chan string)
	go func() {
		var all strings.Builder
		screen := bufio.NewReader(io.TeeReader(terminal, &all))
		for {
			text, err := screen.ReadString(':')
			if strings.Contains(text, "Enter passphrase") {
				fmt.Fprintln(terminal, passphrase)
			}
			if err != nil {
				shown <- all.String()
				return
			}
		}
	}()
	awaitFault(t, c)
	fmt.Fprint(terminal, "\x03")
	_ = c.Wait() // the caller looks at the verdict
	return <-shown
}

func TestCtrlCGivesAVerdictWithEveryLogin(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	const passphrase = "open sesame"
	key := filepath.Join(t.TempDir(), "key")
	if out, err := exec.Command("sh", "-c", `cp /run/hosts/user-key "$0" && ssh-keygen -p -N "$1" -f "$0"`, key, passphrase).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	sharing := []string{"ControlMaster auto", "ControlPath /run/shared-%C", "ControlPersist 1m"}
	for name, config := range map[string][]string{
		"shared hosts":     append([]string{"Host h?"}, sharing...),
		"shared jump host": append([]string{"Host jump"}, sharing...),
		"passphrase":       {"Host h?", "IdentityFile " + key, "PreferredAuthentications publickey"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Run("run", func(t *testing.T) {
				configureSSH(t, config...)
				if name != "passphrase" {
					requireOnEachHost(t, "true") // which opens the shared connections
				}
				c := onHosts(t, "run zookeeper --yes", "at 1s for 5m isolate-node h1")
				shown := interruptAtTerminal(t, c, passphrase)
				if _, err := os.Stat(filepath.Join(c.Dir, "store", "latest", "verdict.json")); err != nil || c.ProcessState.ExitCode() == 3 {
					t.Errorf("%v, %v:\n%s", err, c.ProcessState, shown)
				}
				if asks := strings.Contains(shown, "Enter passphrase"); asks != (name == "passphrase") {
					t.Errorf("it has asked for a passphrase: %v", asks)
				}
			})
			hosttest.Await(t, noDataIsLeft)
			requireOnEachHost(t, nothingIsLeft)
		})
	}
}

func TestSettingsForInteractiveLoginsDoNoHarm(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	configureSSH(t, "Host h?", "RequestTTY yes", "RemoteCommand tmux new -A", "LocalForward 18080 localhost:80", "ExitOnForwardFailure yes")
	if out, said, code := outcome(t, onHosts(t, "doctor")); code != 0 {
		t.Errorf("exit code %d:\n%s%s", code, said, out)
	}
}

func TestSudoThatNeedsATerminalGetsItsAdvice(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	// The hosts share /etc. The rule is only for the command with which a login tries sudo, so that it can be removed.
	requireOnEachHost(t, `echo 'Defaults!/usr/bin/true requiretty' >/etc/sudoers.d/requiretty`)
	t.Cleanup(func() { requireOnEachHost(t, "rm -f /etc/sudoers.d/requiretty") })
	requireOutput(t, onHosts(t, "run zookeeper --faults kill --dry-run"), `(?s)must\s+have\s+a\s+tty.*turn\s+off\s+requiretty`)
}
