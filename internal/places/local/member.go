package local

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
)

// Why a Member does not answer, if this was caused on purpose.
var (
	ErrPaused  = errors.New("the node is paused")
	ErrStopped = errors.New("the node is not running")
)

// Member is one node of a cluster: a command that is started, killed, paused and
// started again. On Linux that includes the daemons which it starts. Its methods may be called from any goroutine.
type Member struct {
	Name    string
	Command Command

	mu      sync.Mutex
	process *Process // nil if it was not started, or was ended
	ending  *Process // the last one that was told to end
	paused  bool
	death   *DiedError // of process, once it was asked for
}

// Start runs the command. It fails if it is already running.
func (m *Member) Start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.alive() {
		return fmt.Errorf("%s is already running", m.Name)
	}
	p, err := start(m.Command, newMark())
	if err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	m.process, m.paused, m.death = p, false, nil
	return nil
}

// Replace sets the command of later starts.
func (m *Member) Replace(c Command) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Command = c
}

// alive must be called with mu held.
func (m *Member) alive() bool {
	if m.process == nil {
		return false
	}
	select {
	case <-m.process.Done():
		return false
	default:
		return true
	}
}

// Kill ends the node as kill -9 does, Terminate asks it to end. Both fail if it is
// not running.
func (m *Member) Kill(ctx context.Context) error      { return m.end(ctx, (*Process).Kill) }
func (m *Member) Terminate(ctx context.Context) error { return m.end(ctx, (*Process).Terminate) }

func (m *Member) end(ctx context.Context, how func(*Process, context.Context) error) error {
	m.mu.Lock()
	if !m.alive() {
		defer m.mu.Unlock()
		return NotRunning(m.Name, m.died())
	}
	p := m.process
	m.ending = p
	m.mu.Unlock()
	// A node may need new connections to end in order, and who dials them is asked here.
	err := how(p, ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ending = nil; err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	if m.process == p {
		m.process, m.paused = nil, false
	}
	return nil
}

// Pause stops the node's execution until Resume; its connections stay open.
// Resuming one that is not paused is no error.
func (m *Member) Pause() error  { return m.setPaused(true, (*Process).Pause) }
func (m *Member) Resume() error { return m.setPaused(false, (*Process).Resume) }

func (m *Member) setPaused(paused bool, how func(*Process) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.alive() {
		return NotRunning(m.Name, m.died())
	}
	if err := how(m.process); err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	m.paused = paused
	return nil
}

// Asleep returns why the node cannot answer, if this was caused on purpose: ErrPaused
// or ErrStopped, else nil.
func (m *Member) Asleep() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process != nil && m.process.isEnding.Load() { // it no longer runs, but its last lines may be on their way
		<-m.process.Done()
	}
	switch {
	case !m.alive():
		return ErrStopped
	case m.paused:
		return ErrPaused
	}
	return nil
}

// Pid returns the process id, 0 if the node is not running.
func (m *Member) Pid() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.alive() {
		return 0
	}
	return m.process.Pid()
}

// Died returns how the node ended by itself, as a *DiedError, or nil if it did not.
func (m *Member) Died() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.died()
}

// died must be called with mu held.
func (m *Member) died() error {
	if m.process == nil || m.process == m.ending || m.alive() {
		return nil
	}
	p := m.process
	if m.death == nil {
		line := crash.Line(logEnd(p.log, p.logged, crash.Bytes), crash.Status(p.Err()))
		m.death = &DiedError{Node: m.Name, Exit: p.Err(), Log: m.Command.Log, Tail: p.Tail(crash.TailLines), Line: line, LeftOrphans: p.leftOrphans}
	}
	return m.death
}

// NotRunning returns the error of a call that needs a node to run. It wraps died unless that is nil,
// since the next start of the node forgets how it ended.
func NotRunning(node string, died error) error {
	if died != nil {
		return fmt.Errorf("%s is not running: %w", node, died)
	}
	return fmt.Errorf("%s is not running", node)
}

// Close kills the node, even if it is paused. It is safe to call twice.
func (m *Member) Close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process == nil {
		return nil
	}
	if err := m.process.Close(); err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	m.process = nil
	return nil
}

// DiedError reports a node that ended by itself.
type DiedError struct {
	Node string
	Exit error  // how it ended; nil is exit status 0
	Log  string // path of its whole log
	Tail string // the last lines of the log
	// Line says why it ended: the panic or fatal line of this process, or else its signal or last line.
	Line string
	// LeftOrphans is set if processes that the node had started outlived it, and were killed.
	LeftOrphans bool
}

func (e *DiedError) Error() string {
	how := "exit status 0"
	if e.Exit != nil {
		how = e.Exit.Error()
	}
	if strings.Contains(e.Tail, "No space left on device") {
		how += "; the disk is full: free some space or choose another folder"
	}
	if e.Tail == "" {
		return fmt.Sprintf("node %s ended by itself (%s) and printed nothing", e.Node, how)
	}
	why := ""
	if e.Line != how && !strings.Contains(strings.Join(strings.Fields(e.Tail), " "), e.Line) { // a stack may follow it
		why = ": " + e.Line
	}
	return fmt.Sprintf("node %s ended by itself (%s)%s; the end of %s:\n%s", e.Node, how, why, e.Log, e.Tail)
}

// Unwrap returns how the process ended.
func (e *DiedError) Unwrap() error { return e.Exit }

// ErrPortTaken reports a node that could not listen, since another program took one of its
// ports after it was chosen.
var ErrPortTaken = errors.New("a port was taken by another program")

// Is reports whether the node ended because its port is in use.
func (e *DiedError) Is(target error) bool {
	return target == ErrPortTaken && strings.Contains(strings.ToLower(e.Tail), "address already in use")
}
