package tcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Config describes a node.
type Config struct {
	Self     node.ID
	New      node.New
	Protocol Protocol
	// Peers are the addresses (host:port) at which this node reaches the others.
	Peers map[node.ID]string
	// Listener accepts connections to the node, which closes it. It is nil for clients.
	Listener net.Listener
	// Dir is the folder of the node's disk. If it is empty, the disk is in memory and ends
	// with the node.
	Dir string
	// Store opens the node's session with a coordination service; nil if there is none.
	// Callbacks must go through post. If the store is an io.Closer, the node closes it.
	Store func(post func(func())) (node.Store, error)
	// Trace receives the node's trace, one JSON object per line (see Entry). It may be nil.
	Trace io.Writer
	// MaxFrame is the maximum size of a received frame, in bytes. Default 16 MiB.
	MaxFrame int
	// Clock, if set, is a file that says how wrong the node's clock is; see
	// places.ClockVariable. The trace keeps the real time.
	Clock string
}

// Node is a running node.
type Node struct {
	config  Config
	loop    *loop
	machine node.Machine // used only on the loop
	disk    *disk
	journal *journal
	store   node.Store
	trace   tracer
	peers   map[node.ID]*peer
	tasks   sync.WaitGroup

	ctx    context.Context
	cancel context.CancelCauseFunc

	closeOnce func() error
}

// Start boots a node. It runs until Close, or until an error such as a full disk. Then Done
// is closed, and Err returns the error.
func Start(c Config) (*Node, error) {
	c.MaxFrame = cmp.Or(c.MaxFrame, 16<<20)
	n := &Node{config: c, loop: newLoop(), peers: map[node.ID]*peer{}}
	n.ctx, n.cancel = context.WithCancelCause(context.Background())
	n.closeOnce = sync.OnceValue(n.close)
	n.trace = tracer{self: c.Self, to: c.Trace, fail: n.fail}
	for id, address := range c.Peers {
		n.peers[id] = newPeer(n, address)
	}
	go n.loop.run()
	if err := n.open(); err != nil {
		return nil, errors.Join(fmt.Errorf("node %s: %w", c.Self, err), n.Close())
	}
	n.loop.post(n.boot)
	if n.config.Listener != nil {
		n.tasks.Go(n.accept)
	}
	return n, nil
}

// open opens the disk and the store.
func (n *Node) open() error {
	content := newContent()
	if n.config.Dir != "" {
		var torn int
		var err error
		if n.journal, content, torn, err = openJournal(n.config.Dir, n.fail); err != nil {
			return err
		}
		if torn > 0 {
			n.trace.write(node.Trace{What: "disk-torn", Version: int64(torn), Why: "bytes of writes that a crash cut off were dropped"})
		}
	}
	n.disk = newDisk(n.journal, content, n.loop.post)
	if n.config.Store == nil {
		return nil
	}
	var err error
	n.store, err = n.config.Store(n.loop.post)
	return err
}

// boot creates and starts the machine. It runs on the loop.
func (n *Node) boot() {
	// Every boot gets other random numbers, since each incarnation of a broker needs an ID of its own.
	random := rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	n.machine = n.config.New(&env{n: n, skew: skewedClock{file: n.config.Clock, rate: 1}, rand: random})
	n.machine.Start()
}

// Post runs f on the node's loop, where it may use the machine.
func (n *Node) Post(f func(node.Machine)) { n.loop.post(func() { f(n.machine) }) }

// Done returns a channel that is closed when the node has stopped.
func (n *Node) Done() <-chan struct{} { return n.ctx.Done() }

// Err returns the error that stopped the node, or nil.
func (n *Node) Err() error {
	if err := context.Cause(n.ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// fail stops the node because of an error. Close must still be called.
func (n *Node) fail(err error) {
	n.loop.stop()
	n.cancel(err)
}

// Close stops the node and makes everything that it has written durable. It is safe to call
// twice.
func (n *Node) Close() error { return n.closeOnce() }

func (n *Node) close() error {
	// Close the loop first. Later requests are dropped, as in a crash.
	n.loop.close()
	n.cancel(nil)
	var errs []error
	if n.config.Listener != nil {
		if err := n.config.Listener.Close(); !errors.Is(err, net.ErrClosed) {
			errs = append(errs, err)
		}
	}
	n.tasks.Wait()
	if c, ok := n.store.(io.Closer); ok {
		errs = append(errs, c.Close())
	}
	if n.journal != nil {
		errs = append(errs, n.journal.close())
	}
	return errors.Join(errs...)
}
