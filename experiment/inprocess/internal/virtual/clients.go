package virtual

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// keySpace implements systems.Registers. A cluster serves one run, so its keys need no prefix.
type keySpace struct {
	cluster *cluster
	keyops.Words
	creator *client
	probing map[string]*atomic.Bool // by node

	mu sync.Mutex
	// seen has the value that a client last saw under each key. A cas expects it.
	seen map[string]histories.Value
}

func (k *keySpace) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{
		OpenAt:  k.OpenAt,
		Accepts: k.Accepts,
		Remove:  k.Remove,
	}
}

func newKeys(c *cluster, model string) *keySpace {
	k := &keySpace{cluster: c, Words: keyops.Of(model), probing: map[string]*atomic.Bool{}, seen: map[string]histories.Value{}}
	for _, node := range k.Nodes() {
		k.probing[node] = new(atomic.Bool)
	}
	return k
}

func (k *keySpace) Nodes() []string            { return slices.Clone(k.cluster.deployment.System.Nodes) }
func (*keySpace) Remove(context.Context) error { return nil }
func (*keySpace) Close() error                 { return nil }

// errDown is the error of an operation at a node that does not run.
var errDown = errors.New("the node is down")

var errCrashed = errors.New("the node crashed before it answered")

// minRequestLatency is how long the request of a client takes at least. So a client cannot stop the clock.
const minRequestLatency = 100 * time.Microsecond

// askNode does an operation at a node. It plays the part of the client's connection: a request takes time, waits
// at a node that is paused, and gets no answer from one that has crashed.
func (k *keySpace) askNode(ctx context.Context, name string, op systems.Op) systems.Outcome {
	sent := time.Now()
	time.Sleep(max(minRequestLatency, k.cluster.network.UpTo(k.cluster.deployment.Conditions.Latency)))
	o := k.deliverToNode(ctx, k.cluster.nodes[name], op)
	o.Node = name
	switch changes := keyops.Changes(op.F, op.Value); {
	case !changes && o.Type == histories.Info:
		o.Type = histories.Fail
	case !changes, op.Path != "": // a read or a dequeue, which any node may serve
	case o.Type == histories.OK, o.Conflict:
		k.cluster.writer.noteAccepted(name, sent)
	case o.Type == histories.Fail:
		k.cluster.writer.noteRefused(name, sent)
	}
	return o
}

func (k *keySpace) deliverToNode(ctx context.Context, n *node, op systems.Op) systems.Outcome {
	var o systems.Outcome
	err := n.callInNode(ctx, func(ctx context.Context, s *Server) { o = s.Do(ctx, op) })
	switch {
	case errors.Is(err, errDown):
		return systems.Outcome{Type: histories.Fail, Err: err}
	case err != nil:
		return systems.Outcome{Type: histories.Info, Err: err}
	}
	return o
}

// callInNode runs a function within the node, as a client's request would. After an error, that may still be running.
func (n *node) callInNode(ctx context.Context, f func(context.Context, *Server)) error {
	p := n.servingProcess()
	if p == nil {
		return n.whyDown()
	}
	answered := make(chan struct{})
	p.runUserCode(func() {
		n.gate.awaitOpen(p.ctx)
		if p.crashed.Load() {
			return
		}
		f(onOwnClock(ctx), p.server)
		n.gate.awaitOpen(p.ctx)
		if !p.crashed.Load() {
			close(answered)
		}
	})
	select {
	case <-answered:
		return nil
	case <-p.ctx.Done():
		return errCrashed
	case <-ctx.Done():
		return ctx.Err()
	}
}

// callWithin is like callInNode, with a time limit, for a function that can fail.
func (n *node) callWithin(ctx context.Context, limit time.Duration, f func(context.Context, *Server) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var refusal error
	if err := n.callInNode(ctx, func(ctx context.Context, s *Server) { refusal = f(ctx, s) }); err != nil {
		return err
	}
	return refusal
}

// probeKey is written to see whether a node accepts writes, for at most probeTimeout. No history has it.
const (
	probeKey     = "probe"
	probeTimeout = time.Second
)

// Accepts implements systems.DataAbilities.Accepts.
func (k *keySpace) Accepts(ctx context.Context, node string) bool {
	if !k.probing[node].CompareAndSwap(false, true) {
		return false
	}
	defer k.probing[node].Store(false)
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return k.askNode(ctx, node, k.Writing(probeKey, histories.Int(1))).Type == histories.OK
}

// Create gives up sooner than a workload would, since a node may drop what it gets before the first election.
func (k *keySpace) Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome {
	if k.creator == nil {
		k.creator = k.newClient(node, "")
		k.awaitWrites(ctx)
	}
	return k.creator.Invoke(ctx, k.Writing(key, value))
}

// firstElectionTimeout is how long the first election may take, and electionRetryInterval the pause between two tries meanwhile.
const (
	firstElectionTimeout  = time.Minute
	electionRetryInterval = 20 * time.Millisecond
)

// awaitWrites waits until the creator is at a node that accepts writes, if one does in time.
func (k *keySpace) awaitWrites(ctx context.Context) {
	for began := time.Now(); time.Since(began) < firstElectionTimeout && ctx.Err() == nil; time.Sleep(electionRetryInterval) {
		for _, node := range k.Nodes() {
			if k.Accepts(ctx, node) {
				k.creator.home = node
				k.creator.node = node
				return
			}
		}
	}
}

func (k *keySpace) Open(_ context.Context, node, path string) (systems.Client, error) {
	return k.newClient(node, path), nil
}

// OpenAt implements systems.DataAbilities.OpenAt.
func (k *keySpace) OpenAt(_ context.Context, node, path string) (systems.Client, error) {
	return &client{keys: k, home: node, node: node, path: path, isPinned: true}, nil
}

func (k *keySpace) newClient(node, path string) *client {
	follows := slices.Contains(k.cluster.deployment.System.Facts.LeaderOnly, path)
	return &client{keys: k, home: node, node: node, path: path, follows: follows}
}

// client implements systems.Client.
type client struct {
	keys             *keySpace
	home, node, path string
	// follows is set if it goes to the leader when its home refuses. A deposed leader thus keeps its own clients.
	follows bool
	moves   int
	left    time.Time // its home
	// isPinned is set if it never leaves its home.
	isPinned bool
	// failedWrites counts its last writes that did not succeed. leader_search.go explains isSearching.
	failedWrites int
	isSearching  bool
}

// homeRetryInterval is after how long a writer tries its home again. That is how a new leader is found.
const homeRetryInterval = 200 * time.Millisecond

// chooseNode chooses the node of the next operation. refused says whether the present one has just done that.
func (c *client) chooseNode(refused bool) {
	if !c.follows || c.isSearching || (c.node == c.home && !refused) {
		return
	}
	if c.node == c.home {
		c.left = time.Now()
	}
	next := c.node
	switch leader := c.keys.cluster.writer.nodeFor(c.path); {
	case c.path == "" && time.Since(c.left) > homeRetryInterval:
		next = c.home
	case leader != "" && leader != c.node && slices.Contains(c.keys.cluster.deployment.System.Facts.LeaderOnly, ""):
		next = leader
	case refused:
		next = c.nextNode()
	}
	c.moveTo(next)
}

// nextNode returns the node that follows the client's in the list of nodes.
func (c *client) nextNode() string {
	nodes := c.keys.cluster.deployment.System.Nodes
	return nodes[(slices.Index(nodes, c.node)+1)%len(nodes)]
}

func (c *client) moveTo(next string) {
	if next != c.node {
		c.node = next
		c.moves++
	}
}

// Identity changes with the node, which promises nothing about what another one has shown.
func (c *client) Identity() string {
	c.chooseNode(false)
	return strconv.Itoa(c.moves)
}

func (c *client) Prepare(_ context.Context, op *systems.Op) error {
	c.keys.mu.Lock()
	defer c.keys.mu.Unlock()
	op.Expected = c.keys.seen[op.Key]
	return nil
}

func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	o := c.keys.askNode(ctx, c.node, op)
	if o.Type == histories.OK && c.keys.Model == "cas-register" {
		c.keys.noteOutcome(op, o)
	}
	if c.follows && c.path != "" && ctx.Err() == nil {
		c.keys.cluster.writer.noteRead(c.node, o.Type == histories.OK)
	}
	hasFailed := o.Type != histories.OK && !o.Conflict
	if op.Path == "" && keyops.Changes(op.F, op.Value) {
		c.searchForLeader(hasFailed)
	}
	c.chooseNode(hasFailed && ctx.Err() == nil)
	return o
}

func (k *keySpace) noteOutcome(op systems.Op, o systems.Outcome) {
	value := op.Value
	if op.F == k.Read {
		value = o.Value
	}
	if !value.IsNil() {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.seen[op.Key] = value
	}
}

func (*client) Close() error { return nil }
