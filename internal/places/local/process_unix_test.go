//go:build unix

package local

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// soon bounds what has to happen.
const soon = time.Minute

func TestMain(m *testing.M) {
	if log := os.Getenv("STALEMATE_TEST_PARENT"); log != "" {
		parent(log)
	}
	goleak.VerifyTestMain(m)
}

// parent is a program that starts a shell with a child, and waits to be killed.
func parent(log string) {
	p, err := Start(Command{Path: "/bin/sh", Args: []string{"-c", "sleep 600; true"}, Log: log})
	if err != nil {
		os.Stdout.WriteString(err.Error() + "\n")
		os.Exit(1)
	}
	os.Stdout.WriteString(strconv.Itoa(p.Pid()) + "\n")
	select {}
}

// run starts a shell script that ends with the test.
func run(t *testing.T, script string) *Process {
	t.Helper()
	p, err := Start(Command{Path: "/bin/sh", Args: []string{"-c", script}, Log: filepath.Join(t.TempDir(), "new", "log")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

func ended(t *testing.T, p *Process) {
	t.Helper()
	select {
	case <-p.Done():
	case <-time.After(soon):
		t.Fatal("the process has not ended")
	}
}

// await asks until cond holds.
func await(t *testing.T, want string, cond func() bool) {
	t.Helper()
	for begin := time.Now(); !cond(); time.Sleep(time.Millisecond) {
		if time.Since(begin) > soon {
			t.Fatalf("timed out waiting for %s", want)
		}
	}
}

// alive says whether a process is there and has not ended. One that has ended
// and that nobody has reaped counts as gone.
func alive(pid int) bool {
	if syscall.Kill(pid, 0) != nil {
		return false
	}
	out, err := exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(pid)).Output()
	state := strings.TrimSpace(string(out))
	return err == nil && state != "" && !strings.HasPrefix(state, "Z")
}

func TestTheEndOfAProcessIsNoticedWithItsStatusAndLog(t *testing.T) {
	p := run(t, "for i in 1 2 3; do echo line $i; done; echo last >&2; exit 7")
	ended(t, p)
	var exit *exec.ExitError
	if !errors.As(p.Err(), &exit) || exit.ExitCode() != 7 {
		t.Errorf("ended with %v: want exit status 7", p.Err())
	}
	if got := p.Tail(2); got != "line 3\nlast" {
		t.Errorf("the log ends with %q: want the last two lines", got)
	}
	if err := p.Pause(); !errors.Is(err, ErrExited) {
		t.Errorf("pausing it: %v: want ErrExited", err)
	}
}

func TestAProgramThatIsNotThereIsAnError(t *testing.T) {
	_, err := Start(Command{Path: "/nowhere/java", Log: filepath.Join(t.TempDir(), "log")})
	if err == nil || !strings.Contains(err.Error(), "/nowhere/java") {
		t.Errorf("%v: want an error that names the program", err)
	}
}

func TestAPausedProcessDoesNothingUntilResumed(t *testing.T) {
	// The shell starts no child: one that is stopped between vfork and exec
	// would leave its parent waiting, which ps does not show as stopped.
	p := run(t, "while :; do echo tick; i=0; while [ $i -lt 2000 ]; do i=$((i+1)); done; done")
	size := func() int64 {
		info, err := os.Stat(p.log)
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	await(t, "the first tick", func() bool { return size() > 0 })
	if err := p.Pause(); err != nil {
		t.Fatal(err)
	}
	await(t, "the process to stop", func() bool {
		out, _ := exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(p.Pid())).Output()
		return strings.HasPrefix(string(out), "T")
	})
	before := size()
	time.Sleep(50 * time.Millisecond)
	if after := size(); after != before {
		t.Errorf("it wrote %d bytes while paused", after-before)
	}
	if err := p.Resume(); err != nil {
		t.Fatal(err)
	}
	await(t, "another tick", func() bool { return size() > before })
}

func TestCloseEndsAProcessThatIsPausedAndOneThatIgnoresSignals(t *testing.T) {
	p := run(t, "trap '' TERM INT HUP; echo ready; while :; do sleep 600; done")
	await(t, "the script to begin", func() bool { return p.Tail(1) == "ready" })
	if err := p.Pause(); err != nil {
		t.Fatal(err)
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	if err := p.Close(); err != nil {
		t.Errorf("closing it again: %v", err)
	}
	if alive(p.Pid()) {
		t.Error("it is still there")
	}
}

func TestTheEndOfAProcessIsTheEndOfItsChildren(t *testing.T) {
	p := run(t, "sleep 600 & echo $!")
	ended(t, p)
	child, err := strconv.Atoi(p.Tail(1))
	if err != nil {
		t.Fatal(err)
	}
	await(t, "the child to end", func() bool { return !alive(child) })
}

func TestTerminateLetsAProcessEndByItself(t *testing.T) {
	p := run(t, "trap 'echo bye; exit 3' TERM; echo ready; while :; do sleep 0.01; done")
	await(t, "the script to begin", func() bool { return p.Tail(1) == "ready" })
	if err := p.Pause(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), soon)
	defer cancel()
	if err := p.Terminate(ctx); err != nil {
		t.Fatal(err)
	}
	if got := p.Tail(1); got != "bye" {
		t.Errorf("its last line is %q: want bye", got)
	}
}

func TestANodeThatIsEndingIsStillKnown(t *testing.T) {
	dir := t.TempDir()
	told, may := filepath.Join(dir, "told"), filepath.Join(dir, "may")
	m := &Member{Name: "n", Command: Command{
		Path: "/bin/sh", Log: filepath.Join(dir, "log"),
		Args: []string{"-c", `trap 'touch "$0"; until [ -e "$1" ]; do sleep 0.01; done; exit 1' TERM; echo ready; while :; do sleep 0.01; done`, told, may},
	}}
	if err := m.Start(); err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	await(t, "the script to begin", func() bool { return m.process.Tail(1) == "ready" })
	pid, ended := m.Pid(), make(chan error)
	go func() { ended <- m.Terminate(t.Context()) }()
	await(t, "it to be told to end", func() bool { _, err := os.Stat(told); return err == nil })
	if m.Pid() != pid || m.Died() != nil {
		t.Errorf("while it ends, its process is %d (want %d), and it died: %v", m.Pid(), pid, m.Died())
	}
	if err := os.WriteFile(may, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := patience.Receive(t, ended); err != nil || m.Pid() != 0 || m.Died() != nil {
		t.Errorf("it ended: %v, process %d, died: %v", err, m.Pid(), m.Died())
	}
}

func TestASignalToAGroupThatWasJustReapedIsErrExited(t *testing.T) {
	p := run(t, "true")
	ended(t, p)
	const noSignal = 0 // only checks the group, in case another process has its id by now
	if _, err := signalGroup(p.Pid(), 0, noSignal); !errors.Is(err, ErrExited) {
		t.Errorf("got %v: want ErrExited", err)
	}
}

func TestTerminateKillsAProcessThatDoesNotEnd(t *testing.T) {
	p := run(t, "trap '' TERM; echo ready; while :; do sleep 600; done")
	await(t, "the script to begin", func() bool { return p.Tail(1) == "ready" })
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.Terminate(ctx); err != nil {
		t.Fatal(err)
	}
	if alive(p.Pid()) {
		t.Error("it is still there")
	}
}

func TestAProcessDiesWithAProgramThatIsKilled(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	program := exec.Command(self)
	program.Env = append(os.Environ(), "STALEMATE_TEST_PARENT="+filepath.Join(t.TempDir(), "log"))
	out, err := program.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	child, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		t.Fatalf("the program says %q: want the id of its child", line)
	}
	if !alive(child) {
		t.Error("the child is not there before the program is killed")
	}
	// A paused process has to die too.
	if err := syscall.Kill(child, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	if err := program.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = program.Wait()
	await(t, "the shell and its child to die", func() bool { return !alive(-child) })
}

func TestTheWatchdogKillsTheGroupWhenItsPipeEnds(t *testing.T) {
	p := run(t, "sleep 600")
	watched := func() *guard {
		g, err := newGuard()
		if err != nil {
			t.Fatal(err)
		}
		if err := g.watch(p.Pid(), 0); err != nil {
			t.Fatal(err)
		}
		return g
	}
	watched().stop()
	if !alive(p.Pid()) {
		t.Fatal("stopping the watchdog killed what it guards")
	}
	g := watched()
	g.pipe.Close() // as the kernel does when this program dies
	ended(t, p)
	if err := g.cmd.Wait(); err != nil {
		t.Errorf("the watchdog ended with %v", err)
	}
}

// aside starts a process that leads a session of its own, as servers of PostgreSQL do.
// The shell starts nothing else: one that is stopped while it starts a program is not in the
// state that ps calls stopped.
const aside = "setsid sleep 600 & wait"

// sessionOf waits for the process that a script has started aside.
func sessionOf(t *testing.T, p *Process) (pid int) {
	t.Helper()
	if _, err := exec.LookPath("setsid"); err != nil {
		t.Skip("no setsid on this machine")
	}
	await(t, "a process in another group", func() bool {
		outside := family(p.Pid(), 0)
		if len(outside) > 0 {
			pid = outside[0]
		}
		return pid != 0
	})
	return pid
}

func state(pid int) string {
	out, _ := exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(pid)).Output()
	return string(out)
}

func TestWhatAProcessStartedInOtherSessionsIsPausedAndKilledWithIt(t *testing.T) {
	p := run(t, aside)
	other := sessionOf(t, p)
	if err := p.Pause(); err != nil {
		t.Fatal(err)
	}
	await(t, "both to stop", func() bool { return strings.HasPrefix(state(p.Pid()), "T") && strings.HasPrefix(state(other), "T") })
	if err := p.Resume(); err != nil {
		t.Fatal(err)
	}
	await(t, "the other to go on", func() bool { return !strings.HasPrefix(state(other), "T") })
	if err := p.Pause(); err != nil {
		t.Fatal(err)
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	// Only on Linux does this program adopt it, and reap it before Close returns.
	if s := state(other); s != "" && runtime.GOOS == "linux" {
		t.Errorf("the other is still there: %s", s)
	}
	await(t, "the other to end", func() bool { return !alive(other) })
}

func TestTheWatchdogKillsWhatIsPausedInOtherSessions(t *testing.T) {
	p := run(t, aside)
	other := sessionOf(t, p)
	if err := p.Pause(); err != nil {
		t.Fatal(err)
	}
	g, err := newGuard()
	if err != nil {
		t.Fatal(err)
	}
	if err := g.watch(p.Pid(), 0); err != nil {
		t.Fatal(err)
	}
	g.pipe.Close()
	_ = g.cmd.Wait()
	ended(t, p)
	await(t, "the other to end", func() bool { return !alive(other) })
}

func TestReservedPortsAreHeldUntilReleased(t *testing.T) {
	p, err := ReservePorts(5)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Release()
	q, err := ReservePorts(5)
	if err != nil {
		t.Fatal(err)
	}
	defer q.Release()
	seen := make(map[int]bool)
	for _, n := range append(p.Numbers, q.Numbers...) {
		if n < firstPort || n > lastPort {
			t.Errorf("port %d: want one between %d and %d", n, firstPort, lastPort)
		}
		if seen[n] {
			t.Errorf("port %d is reserved twice", n)
		}
		seen[n] = true
	}
	if len(seen) != 10 {
		t.Errorf("%d ports: want 10", len(seen))
	}
}
