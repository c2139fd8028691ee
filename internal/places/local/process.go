package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

// ErrExited is returned by methods that need a running process.
var ErrExited = errors.New("the process has ended")

// closeTimeout limits how long Close waits for the kernel to end a process that was
// sent SIGKILL. Only a process stuck in the kernel or on an overloaded machine needs much of it.
const closeTimeout = 30 * time.Second

// Command describes what to run.
type Command struct {
	// Path is the program, Args are its arguments.
	Path string
	Args []string
	// Dir is the working directory; empty means the caller's.
	Dir string
	// Env is the environment as KEY=value; nil means the caller's.
	Env []string
	// Log is the file to which standard output and standard error are appended. Its
	// folder is created if it is missing. If it is empty, both go to Out.
	Log string
	// NotRoot is for a program that refuses to run as root: if this program is root, it
	// runs as the user nobody.
	NotRoot bool
	// In, Out and Err, if set, are the standard input, output and error instead. The caller has to
	// close them.
	In, Out, Err *os.File
	// Inherit, if set, is a file or folder that the process has open as descriptor 3.
	Inherit string
	// Litter are files that the process leaves if it is killed, and that are removed when it
	// has ended. Each path is followed by the process's id.
	Litter []string
	// Starter, if set, starts the command in place of its method Start. It may change the command first.
	Starter func(*exec.Cmd) error
	// Terminal sends the output to Log through a terminal, to which most programs write each line at once.
	Terminal bool
	// Hide, if set, is given each line on its way to Log, and returns it without secrets. It cannot be used with Terminal.
	Hide func(text string) string
}

// Process is a running command, the leader of a new process group: signals go to the
// group, so they also reach its children, and an interrupt typed at the terminal does
// not reach it.
type Process struct {
	cmd    *exec.Cmd
	log    string
	logged int64 // the size of the log before the process began
	mark   mark
	done   chan struct{}
	// isEnding is set from the end of the process on. What it has left behind may take a while to end too.
	isEnding atomic.Bool
	// isShuttingDown is set during the grace period of Terminate.
	isShuttingDown atomic.Bool
	// awaitOutput returns when the log has all that the process has printed.
	awaitOutput func()

	// mu is held while a signal is sent and while the process is reaped, so that no
	// signal can reach an unrelated process that was given the same id.
	mu     sync.Mutex
	exited bool
	err    error
	// outside are the processes in other groups that the last signal reached.
	outside []int
	// leftOrphans is set if processes that it had started still ran when it ended. Only Linux tells.
	leftOrphans bool
}

// Start runs c.
func Start(c Command) (*Process, error) { return start(c, 0) }

// start runs c with a mark. Without one, the daemons that it starts outlive it.
func start(c Command, m mark) (*Process, error) {
	log, logged := c.Out, int64(0)
	if c.Log != "" {
		if err := os.MkdirAll(filepath.Dir(c.Log), 0o755); err != nil {
			return nil, fmt.Errorf("folder for the log of %s: %w", c.Path, err)
		}
		var err error
		if log, err = os.OpenFile(c.Log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644); err != nil {
			return nil, fmt.Errorf("log of %s: %w", c.Path, err)
		}
		// The child has its own descriptor from the fork on.
		defer log.Close()
		if info, err := log.Stat(); err == nil {
			logged = info.Size()
		}
	}
	awaitOutput := func() {}
	if c.Terminal {
		var err error
		if log, awaitOutput, err = openTerminal(c.Log); err != nil {
			return nil, fmt.Errorf("terminal of %s: %w", c.Path, err)
		}
		defer log.Close()
	} else if c.Hide != nil {
		var err error
		if log, awaitOutput, err = openFilter(c.Log, c.Hide); err != nil {
			return nil, fmt.Errorf("log of %s: %w", c.Path, err)
		}
		defer log.Close()
	}

	cmd := exec.Command(c.Path, c.Args...)
	cmd.Dir = c.Dir
	cmd.Env = c.Env
	if m != 0 {
		cmd.Env = append(cmd.Environ(), markVariable+"="+m.String())
	}
	cmd.Stdout = log
	cmd.Stderr = log
	if c.In != nil {
		cmd.Stdin = c.In
	}
	if c.Out != nil {
		cmd.Stdout = c.Out
	}
	if c.Err != nil {
		cmd.Stderr = c.Err
	}
	if c.Inherit != "" {
		f, err := os.Open(c.Inherit)
		if err != nil {
			return nil, fmt.Errorf("start %s: %w", c.Path, err)
		}
		defer f.Close()
		cmd.ExtraFiles = []*os.File{f}
	}
	cmd.SysProcAttr = groupLeader()
	if c.NotRoot {
		if err := AsNobody(cmd); err != nil {
			return nil, fmt.Errorf("start %s: %w", c.Path, err)
		}
	}

	p := &Process{cmd: cmd, log: c.Log, logged: logged, mark: m, done: make(chan struct{}), awaitOutput: awaitOutput}
	started := make(chan error)
	go p.supervise(started, c)
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start %s: %w", c.Path, err)
	}
	return p, nil
}

// supervise starts the process, waits for its end and reaps it.
func (p *Process) supervise(started chan<- error, c Command) {
	g, err := newGuard(c.Litter...)
	if err != nil {
		started <- err
		return
	}
	defer g.stop()
	if c.Starter == nil {
		c.Starter = (*exec.Cmd).Start
	}
	adopt()
	if err := c.Starter(p.cmd); err != nil {
		started <- err
		return
	}
	p.mark.applyTo(p.Pid())
	if err := g.watch(p.Pid(), p.mark); err != nil {
		p.signal(signalKill)
		p.reap()
		close(p.done)
		started <- fmt.Errorf("guard against outliving this program: %w", err)
		return
	}
	started <- nil
	p.reap()
	p.awaitOutput()
	for _, path := range c.Litter {
		_ = os.Remove(fmt.Sprint(path, p.Pid()))
	}
	close(p.done)
}

// Pid returns the id of the process and of its group.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed as soon as the process has ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Err returns how the process ended: nil if it exited with status 0, or has not ended
// yet.
func (p *Process) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// Pause stops the execution of the group until Resume. Its connections and
// files stay open.
func (p *Process) Pause() error { return p.signal(signalStop) }

// Resume continues a paused group.
func (p *Process) Resume() error { return p.signal(signalContinue) }

// Kill ends the group immediately, as kill -9 does, whether it is stopped or not, and
// returns when the process has ended. Killing a process that has ended is no error.
func (p *Process) Kill(ctx context.Context) error {
	if err := p.signal(signalKill); err != nil && !errors.Is(err, ErrExited) {
		return err
	}
	return p.wait(ctx)
}

// Terminate asks the group to end and kills it if ctx is over first. On Linux, all processes of the group get that
// time, also if the first one is a shell that exits at once.
func (p *Process) Terminate(ctx context.Context) error {
	p.isShuttingDown.Store(true)
	for _, s := range []signal{signalTerminate, signalContinue} {
		if err := p.signal(s); err != nil && !errors.Is(err, ErrExited) {
			return err
		}
	}
	if p.wait(ctx) == nil {
		return nil
	}
	return p.Close()
}

// Close kills the group and waits until it has ended. It is safe to call twice.
func (p *Process) Close() error {
	p.isShuttingDown.Store(false)
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	return p.Kill(ctx)
}

func (p *Process) wait(ctx context.Context) error {
	select {
	case <-p.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("process %d has not ended: %w", p.Pid(), context.Cause(ctx))
	}
}

// signal sends s to every process of the group.
func (p *Process) signal(s signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.exited {
		return ErrExited
	}
	outside, err := signalGroup(p.Pid(), p.mark, s)
	p.outside = outside
	if err != nil {
		return fmt.Errorf("send %v to process group %d: %w", s, p.Pid(), err)
	}
	return nil
}
