package helper

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// startCounter starts a process that appends to a file all the time. size returns how far it has come.
func startCounter(t *testing.T) (c *exec.Cmd, size func() int64) {
	file, err := os.Create(filepath.Join(t.TempDir(), "count"))
	if err != nil {
		t.Fatal(err)
	}
	c = exec.Command("sh", "-c", "while :; do echo; done")
	c.Stdout = file
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Process.Kill()
		_ = c.Wait()
		file.Close()
	})
	return c, func() int64 {
		n, _ := file.Seek(0, io.SeekCurrent)
		return n
	}
}

func holdOrSkip(t *testing.T, c *exec.Cmd, kills bool) (release func()) {
	release, err := (&tracer{processes: func() []int { return []int{c.Process.Pid} }, kills: kills}).stopAllThreads()
	if errors.Is(err, syscall.EPERM) {
		t.Skip("the test needs ptrace")
	}
	if err != nil {
		t.Fatal(err)
	}
	return release
}

func awaitThat(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(patience); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("expected that ", what)
		}
	}
}

func TestAFrozenProcessDoesNothingUntilItIsReleased(t *testing.T) {
	c, size := startCounter(t)
	for range 3 {
		release := holdOrSkip(t, c, false)
		frozen := size()
		time.Sleep(quiet)
		if now := size(); now > frozen+1 { // a write may have been under way
			t.Errorf("it went from %d to %d", frozen, now)
		}
		release()
		awaitThat(t, "it goes on", func() bool { return size() > frozen+1 })
	}
}

func TestATracerKills(t *testing.T) {
	c, _ := startCounter(t)
	holdOrSkip(t, c, true)()
	awaitThat(t, "it ends", func() bool { return hasEnded(c.Process.Pid) })
	err := c.Wait()
	if c.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		t.Errorf("it ended with %v", err)
	}
}

func TestNoProcessBelongsToAnUnknownContainer(t *testing.T) {
	for _, id := range []string{"", "no-such-container"} {
		if err := new(targetProcesses).attach(id); !errors.Is(err, errNoProcess) {
			t.Errorf("%q: %v", id, err)
		}
	}
}

func TestARemoteHelperEndsWhenItsClientFallsSilent(t *testing.T) {
	near, far := net.Pipe()
	defer near.Close()
	go func() { _, _ = io.Copy(io.Discard, near) }() // until the pipe is closed
	ended := make(chan error)
	go func() { ended <- new(handler).serveSession(far, leasedConfig(quiet)) }()
	select {
	case err := <-ended:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(patience):
		t.Error("it still runs")
	}
}
