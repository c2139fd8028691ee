package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// elsewhere is an experiment on a store that runs already, in a folder where a fault leaves
// a file while it is in force. change changes the text of the file.
func elsewhere(t *testing.T, change ...string) (dir string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	_, port, _ := net.SplitHostPort(address)
	l.Close()
	store := program(t, "lab", "store", "--port", port)
	if err := store.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = store.Process.Kill()
		_ = store.Wait()
	})
	text := fmt.Sprintf(`name: staging
addresses: {db: "%s"}
client: {read: "GET /${key}", write: "PUT /${key}"}
reads: {get: linearizable}
faults:
  - name: flood
    break: echo ${node} > broken
    heal: rm -f broken && echo healed >> healed
    on: db
time: 5s
fault-for: 1s
fault-every: 5s
`, address)
	write(t, store.Dir, "staging.yaml", strings.NewReplacer(change...).Replace(text))
	return store.Dir
}

// in runs the program in a folder.
func in(t *testing.T, dir string, args ...string) *exec.Cmd {
	c := program(t, args...)
	c.Dir = dir
	return c
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

func TestCommandsBreakAndHealNodesThatRunElsewhere(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := elsewhere(t)
	if _, said, code := outcome(t, in(t, dir, "run", "staging.yaml")); code != exitUsage || !strings.Contains(said, "--yes") {
		t.Errorf("without being asked it goes on: exit code %d, %s", code, said)
	}
	out, _, code := outcome(t, in(t, dir, "run", "staging.yaml", "--dry-run"))
	if code != exitHolds || !strings.Contains(out, "flood hits db\n  the command break (staging.yaml:") {
		t.Errorf("--dry-run: exit code %d, %s", code, out)
	}
	if exists(dir, "store") || exists(dir, "healed") {
		t.Error("what was only to be told was done")
	}
	out, said, code := outcome(t, in(t, dir, "run", "staging.yaml", "--yes"))
	if code != exitHolds || !strings.Contains(out, "flood db") || exists(dir, "broken") || !exists(dir, "healed") {
		t.Errorf("exit code %d, broken %v, healed %v\n%s%s", code, exists(dir, "broken"), exists(dir, "healed"), out, said)
	}
	if _, said, code := outcome(t, in(t, dir, "run", "staging.yaml", "--yes", "--faults=kill-node")); code != exitUsage || !strings.Contains(said, "did not start its nodes") {
		t.Errorf("a node of somebody else's is killed: exit code %d, %s", code, said)
	}
}

func TestWhatBreaksInPartIsHealed(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := elsewhere(t, "> broken\n", "> broken; sleep 100\n", "on: db", "timeout: 300ms")
	if _, said, code := outcome(t, in(t, dir, "run", "staging.yaml", "--yes")); code != exitFailed || exists(dir, "broken") || !exists(dir, "healed") {
		t.Errorf("exit code %d, broken %v: %s", code, exists(dir, "broken"), said)
	}
}

func TestWhatCannotBeHealedIsToldWithItsCommand(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := elsewhere(t, "rm -f broken &&", "echo no luck >&2; false &&")
	_, said, code := outcome(t, in(t, dir, "run", "staging.yaml", "--yes"))
	if code != exitFailed || !strings.Contains(said, "the command heal (staging.yaml:") || !strings.Contains(said, "no luck; it was tried 3 times") {
		t.Errorf("exit code %d: %s", code, said)
	}
}

func TestCleanHealsWhatAKilledRunLeftBroken(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := elsewhere(t, "time: 5s", "time: 60s", "fault-for: 1s", "fault-for: 50s", "fault-every: 5s", "fault-every: 60s")
	run := in(t, dir, "run", "staging.yaml", "--yes")
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); !exists(dir, "broken"); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("nothing was broken")
		}
	}
	clean := func(want string) {
		t.Helper()
		out, said, _ := outcome(t, in(t, dir, "clean"))
		if !strings.Contains(out, want) {
			t.Errorf("clean says %q, want %q; %s", out, want, said)
		}
	}
	clean("is still in progress: skipped")
	if !exists(dir, "broken") {
		t.Error("what goes on was healed")
	}
	if err := run.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	_ = run.Wait()
	clean("") // which heals, or waits until the watchdog has
	if exists(dir, "broken") || !exists(dir, "healed") {
		t.Error("it is still broken")
	}
	clean("")
	if text, _ := os.ReadFile(filepath.Join(dir, "healed")); string(text) != "healed\n" {
		t.Errorf("healed twice: %q", text)
	}
}
