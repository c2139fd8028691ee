package virtual

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// node is a machine, on which the user's code is started again and again.
type node struct {
	// token is the one that roleSigns has last shown.
	token uint64
	// roleLines is nil unless patterns apply to its lines.
	roleLines *rolelines.Instance

	cluster *cluster
	name    string
	host    *memnet.Host
	disk    *memdisk.Disk
	log     *logFile
	gate    clientGate
	program *Program // nil unless it runs one
	// kills counts the kills that faults have asked for, even while the node was down.
	kills atomic.Int64
	// powerLosses counts the power losses that are just beginning.
	powerLosses atomic.Int64
	joined      atomic.Bool

	mu      sync.Mutex
	current *incarnation // nil while it is down
	died    error        // why its last start failed
	// exits counts the exits after which a supervisor has started the node again.
	exits    int
	lastExit Exit
	dir      nodeDirectory
	unpause  func() // nil unless it is paused
	clock    seeded.Clock
	skews    []*clockSkew
	// bootedAt is when the node's machine was switched on. See kernel.Process.BootedAt.
	bootedAt time.Duration
	// bypassed is set if kernel.Habits.Bypassed was set for any start so far: C code or a child process
	// may have changed files behind the mirror.
	bypassed bool
}

func newNode(c *cluster, name string, needs place.Needs) (*node, error) {
	dir, err := makeDirectory(c.deployment.Dir, name)
	if err != nil {
		return nil, err
	}
	n := &node{cluster: c, name: name, dir: dir, host: c.network.Host(name), program: c.deployment.System.ProgramOf(name)}
	options := memdisk.Options{
		Node: name, Dir: dir.real, Waiting: c.deployment.Supervisor.DiskWaits(), MayFail: n.mayFail,
		SyncTime: func() time.Duration { return c.network.UpTo(c.deployment.Conditions.SyncTime) },
	}
	if c.deployment.System.Facts.LocksDisk {
		options.Freeze = n.freeze
	}
	n.disk = memdisk.New(options)
	n.log, err = createLog(name, needs)
	return n, err
}

// nodeStartTimeout is how long the user's function may take to start a node.
const nodeStartTimeout = time.Minute

// start returns once the node runs, or has been killed again.
func (n *node) start(ctx context.Context) error {
	p, dir := n.bootProcess()
	if p == nil { // another fault has started it, or will
		return nil
	}
	n.cluster.noteStarting(1)
	defer n.cluster.noteStarting(-1)
	output := n.cluster.deployment.Supervisor.Began(p.IncarnationID, p.newOutput())
	started := make(chan error, 1)
	p.machine = Machine{
		Name: n.name, Sockets: p.Sockets, Files: p.Files, Dir: dir, Output: output,
		Joined: n.joined.Load(), Forming: !n.cluster.deployment.Supervisor.HasLoadBegun(),
	}
	p.runUserCode(func() {
		if n.program == nil {
			started <- p.callStart()
		} else {
			p.runProgram(started)
		}
	})
	timeout := time.NewTimer(nodeStartTimeout)
	defer timeout.Stop()
	select {
	case err := <-started:
		return n.afterStart(p, err)
	case <-p.ctx.Done():
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w\n%s", ctx.Err(), n.logStackOfStart(p))
	case <-timeout.C:
		return fmt.Errorf("the function Start has not returned for %s within %v of virtual time; it should serve in goroutines, and return\n%s", n.name, nodeStartTimeout, n.logStackOfStart(p))
	}
}

func (n *node) logStackOfStart(p *incarnation) string {
	stack := n.cluster.deployment.Supervisor.StackOfStart(p.IncarnationID)
	fmt.Fprintf(p.newOutput(), "stalemate: Start has not returned\n%s\n", stack)
	return stack
}

// bootProcess returns a new process and the path of its directory, or nil if the node has a process or no power.
func (n *node) bootProcess() (p *incarnation, dir string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.current != nil || n.powerLosses.Load() > 0 {
		return nil, ""
	}
	n.current = newIncarnation(n)
	return n.current, n.dir.shown
}

// afterStart treats an error of the user's function as the exit of a process.
func (n *node) afterStart(p *incarnation, err error) error {
	if err == nil || p.crashed.Load() {
		return nil
	}
	line := strings.Join(strings.Fields(err.Error()), " ")
	n.log.writeLine("Start failed: " + line)
	n.crashIncarnation(p)
	if p.mayEnd.Load() { // the fault of the disk starts it again
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.died = &local.DiedError{Node: n.name, Exit: errors.New("its start failed"), Line: line, Log: "its log", Tail: local.Tail(n.log.path, tailLines)}
	return n.died
}

// tailLines is how much of its log the error of a node has.
const tailLines = 20

func (n *node) deathError() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.died
}

func (n *node) runningProcess() *incarnation {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.current
}

// servingProcess returns the process if it has started, and otherwise nil.
func (n *node) servingProcess() *incarnation {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.current == nil || n.current.server == nil {
		return nil
	}
	return n.current
}

// whyDown returns the error of a client at a node that does not serve.
func (n *node) whyDown() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch p := n.current; {
	case p == nil, n.program == nil:
		return errDown
	case p.startError == nil:
		return fmt.Errorf("%w: it has no client yet", errDown)
	default:
		return fmt.Errorf("%w: Start has failed: %w", errDown, p.startError)
	}
}

// kill lets a node that is starting finish what takes no time. A start often holds a mutex that all nodes
// share, such as the mutex of Prometheus' registry, which would stay locked.
func (n *node) kill() error {
	n.kills.Add(1)
	if seeded.Active() && n.runningProcess() != nil && n.servingProcess() == nil {
		seeded.AwaitQuiet()
	}
	if p := n.runningProcess(); p != nil {
		n.crashIncarnation(p)
	}
	return nil
}

// terminate returns once the node has ended, as systems.Hosts.Terminate describes.
func (n *node) terminate() error {
	const gracePeriod = systems.DefaultGracePeriod
	if p := n.runningProcess(); p != nil {
		p.terminated.Store(true)
		p.runUserCode(n.cluster.deployment.Kernel.Terminate)
		if sleep.For(p.ctx, gracePeriod) {
			n.log.writeLine(fmt.Sprintf("stalemate: the node is killed, since it still runs %v after SIGTERM", gracePeriod))
			return cmp.Or[error](n.kill(), &systems.ShutdownTimeoutError{Node: n.name, GracePeriod: gracePeriod})
		}
	}
	return n.kill()
}

// crashIncarnation fences a process, and then tells it to stop. The order matters. On the detached disk, every sync
// succeeds without an effect. So by then, no node and no client may hear from the process any more.
func (n *node) crashIncarnation(p *incarnation) {
	n.mu.Lock()
	if n.current != p {
		n.mu.Unlock()
		return
	}
	p.crashed.Store(true)
	n.cluster.deployment.Supervisor.Crashed(p.IncarnationID)
	if n.powerLosses.Load() > 0 {
		p.Sockets.LosePower()
		n.bootedAt = n.clock.Monotonic()
	} else {
		p.Sockets.Crash()
	}
	p.Files.Detach()
	p.seededProcess().Kill()
	habits := n.cluster.deployment.Kernel.End(&p.Process)
	if habits.LockedRecords {
		n.died = errors.Join(n.died, n.dir.addPath(p.Number))
	}
	if habits.Bypassed {
		n.bypassed = true
		seeded.AsKernel(n.disk.SpareOthersChanges)
	}
	n.current = nil
	n.mu.Unlock()
	n.cluster.writer.noteRefused(n.name, seeded.Now())
	n.endRole()
	p.endContext()
}

// mayFail is called before a call gets an injected disk error. If it returns false, it has crashed the
// node instead. See memdisk.Options.MayFail.
func (n *node) mayFail() bool {
	p := n.runningProcess()
	if p == nil {
		return false
	}
	if n.cluster.deployment.Supervisor.MayFail(p.IncarnationID) {
		p.mayEnd.Store(true)
		return true
	}
	n.log.writeLine("stalemate: the node ends here, as it did before when its disk returned an error to this call")
	n.crashIncarnation(p)
	return false
}

// freeze keeps other nodes and clients from the node, until thaw is called once.
func (n *node) freeze() (thaw func()) {
	thawHost := n.host.Freeze()
	n.gate.close()
	return func() {
		thawHost()
		n.gate.open()
	}
}

// pause holds the node's network and its goroutines. Without the seeded runtime, goroutines and their timers cannot
// be held, so it holds the disk.
func (n *node) pause() error {
	if n.roleLines != nil {
		n.roleLines.NotePause()
	}
	if p := n.runningProcess(); p != nil && seeded.Active() {
		thaw := n.freeze()
		n.setPaused(func() {
			p.seededProcess().Resume()
			thaw()
		})
		p.seededProcess().Pause()
		return nil
	}
	if n.cluster.deployment.System.Facts.LocksDisk {
		n.setPaused(n.freeze())
		return nil
	}
	thaw := n.freeze()
	_, heal, err := n.disk.BreakDisk(systems.DiskFault{Off: true})
	n.setPaused(func() {
		heal()
		thaw()
	})
	return err
}

func (n *node) resume() error {
	if n.roleLines != nil {
		n.roleLines.NoteWaking()
	}
	n.setPaused(nil)
	return nil
}

// setPaused ends the present pause, if there is one, and notes how to end the next.
func (n *node) setPaused(unpause func()) {
	n.mu.Lock()
	before := n.unpause
	n.unpause = unpause
	n.mu.Unlock()
	if before != nil {
		before()
	}
}

func (n *node) close() error {
	return errors.Join(n.kill(), n.resume(), n.log.close(), os.RemoveAll(n.dir.real))
}
