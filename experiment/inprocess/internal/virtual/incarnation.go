package virtual

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/pprof"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// incarnation is the life of a node from one start to its next crash or exit. The simulated kernel sees it as one
// process, whose goroutines the seeded runtime knows by seededProcess.
type incarnation struct {
	IncarnationID
	kernel.Process
	node    *node
	machine Machine
	// printed is its standard output and error. earlierLines counts the lines in the node's log before this start.
	printed      *lineSplitter
	earlierLines int
	// ctx has the labels of the start, and is over once it has crashed.
	ctx     context.Context
	cancel  context.CancelFunc
	crashed atomic.Bool
	// mayEnd is set once it has got an injected error, or is being removed from the cluster.
	mayEnd atomic.Bool
	// terminated is set once it has been sent SIGTERM.
	terminated atomic.Bool
	// The node's lock guards these. server is nil until Start has succeeded.
	server     *Server
	startError error
}

// lastNumber is the number of the newest incarnation.
var lastNumber atomic.Int64

func newIncarnation(n *node) *incarnation {
	place := n.cluster.deployment
	p := &incarnation{node: n, IncarnationID: IncarnationID{Node: n.name, Number: lastNumber.Add(1)}, earlierLines: n.log.countLines()}
	p.printed = p.newOutput()
	p.Process = kernel.Process{
		Hostname: n.name, Sockets: n.host.Boot(), Files: n.disk.Mount(), Dir: n.dir.real, BootedAt: n.bootedAt,
		Stdout: place.Supervisor.StandardOutput(p.printed), Stderr: p.printed, Exit: p.recordExit, Panic: p.recordPanic,
		Habits: kernel.Habits{Bypassed: n.bypassed}, ClosedInput: place.System.Facts.ClosedInput,
	}
	labels := pprof.Labels(NodeLabel, n.name, NumberLabel, strconv.FormatInt(p.Number, 10))
	p.ctx, p.cancel = context.WithCancel(pprof.WithLabels(context.Background(), labels))
	place.Kernel.Add(p.seededProcess(), &p.Process)
	p.seededProcess().SetClock(n.clock)
	return p
}

func (p *incarnation) newOutput() *lineSplitter {
	return &lineSplitter{print: p.node.takeLine, muted: &p.crashed}
}

func (p *incarnation) seededProcess() seeded.Process { return seeded.Process(p.Number) }

// runUserCode runs the user's code. The goroutines that it starts inherit the labels.
func (p *incarnation) runUserCode(f func()) { p.runAmong(p.seededProcess(), f) }

func (p *incarnation) runAmong(goroutines seeded.Process, f func()) {
	goroutines.Go(func() {
		pprof.SetGoroutineLabels(p.ctx)
		f()
	})
}

// callStart calls the user's function.
func (p *incarnation) callStart() error {
	server, err := p.node.cluster.deployment.System.StartNode(p.ctx, p.machine)
	if err == nil {
		p.Files.NoteServing()
	}
	p.node.mu.Lock()
	defer p.node.mu.Unlock()
	p.startError = err
	if err == nil {
		p.server = &server
	}
	return err
}

// cleanupTimeout is for how long the functions of context.AfterFunc may run, under the seeded runtime.
const cleanupTimeout = 10 * time.Second

// endContext cancels the context of an incarnation that has crashed. A test may have asked
// context.AfterFunc to take the node out of some package variable then. So these callbacks get new
// goroutines, which reach no other node and no disk.
func (p *incarnation) endContext() {
	cleaners := seeded.Process(lastNumber.Add(1))
	p.node.cluster.deployment.Kernel.Add(cleaners, &p.Process)
	p.runAmong(cleaners, p.cancel)
	if seeded.Active() {
		time.AfterFunc(cleanupTimeout, cleaners.Kill)
	}
}

// Exit is the end of a node by its own doing.
type Exit struct {
	IncarnationID
	Status int
	// Line says why in one line. Text has the stack of a panic, or else the end of the log.
	Line, Text string
	// WrongType is set for the panic of a type assertion.
	WrongType bool
	// IsCrash is set for any panic or fatal error.
	IsCrash bool
}

func (p *incarnation) recordExit(status int) {
	p.printed.flush()
	tail := ""
	if own := p.node.log.countLines() - p.earlierLines; own > 0 {
		tail = local.Tail(p.node.log.path, min(own, tailLines))
	}
	p.endByItself(Exit{IncarnationID: p.IncarnationID, Status: status, Line: crash.Line(tail, status), Text: tail})
}

func (p *incarnation) recordPanic(value any) {
	const statusOfPanic = 2
	e := Exit{IncarnationID: p.IncarnationID, Status: statusOfPanic, IsCrash: true, Text: fmt.Sprintf("panic: %v\n%s", value, stackOfPanic())}
	e.Line, _, _ = strings.Cut(e.Text, "\n")
	if err, ok := value.(error); ok {
		e.WrongType = errors.As(err, new(*runtime.TypeAssertionError))
	}
	p.printed.flush()
	fmt.Fprint(p.printed, e.Text)
	p.endByItself(e)
}

// stackOfPanic returns the calls that led to the caller's panic. It has no addresses, so all plays have the same.
func stackOfPanic() string {
	const maxFrames = 48
	addresses := make([]uintptr, maxFrames)
	frames := runtime.CallersFrames(addresses[:runtime.Callers(0, addresses)])
	var stack strings.Builder
	reached := false
	for frame, more := frames.Next(); more; frame, more = frames.Next() { // the last is the runtime's
		if reached {
			fmt.Fprintf(&stack, "  %s()\n  \t%s:%d\n", frame.Function, frame.File, frame.Line)
		}
		reached = reached || frame.Function == "runtime.gopanic"
	}
	return stack.String()
}

// endByItself ends the run, unless the node had a reason: the fault that gave it one starts it again.
func (p *incarnation) endByItself(e Exit) {
	switch n := p.node; {
	case p.crashed.Load(), p.mayEnd.Load(), p.terminated.Load() && !e.IsCrash:
		n.crashIncarnation(p)
	case n.program != nil && n.program.RestartAfter > 0 && !e.IsCrash:
		n.log.writeLine(fmt.Sprintf("stalemate: the program has exited with status %d, and is started again in %v", e.Status, n.program.RestartAfter))
		n.restartLater(e)
		n.crashIncarnation(p)
	default:
		n.cluster.deployment.Supervisor.Exited(e)
	}
}
