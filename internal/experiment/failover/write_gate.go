package failover

import (
	"context"
	"sync"
	"time"
)

const (
	// One failover in writingPeriod is left to the writers, so that writes at an old leader are tested too.
	writingPeriod = 3
	// drainTimeout is how long a fault waits for the writes in flight.
	drainTimeout = 2 * time.Second
)

// WriteGate keeps writes away from a leader that is about to be deposed. It is needed if a leader answers no read
// while a write waits for its commit, as in ZooKeeper before 3.6:
//
//	1 s  the leader a is cut off
//	2 s  write 1 at a    can never be committed
//	5 s  write 2 at b    succeeds, since b has taken over
//	6 s  read at a       would be stale, but waits behind write 1 until a gives up
//
// A write that a follower has just passed on blocks the leader in the same way. So the gate first closes for all
// nodes, and opens for the followers when the fault is in force.
//
// The zero value is open. Its methods may be called from any goroutine.
type WriteGate struct {
	mu        sync.Mutex
	inFlight  int
	drained   broadcaster
	failovers int
	// closedUntil has a context for each node, or for allNodes. The gate is closed until that is over.
	closedUntil map[string]context.Context
}

// allNodes stands for the whole cluster among the nodes.
const allNodes = ""

// Admit reports whether a write may be sent to a node. If so, the caller must call done when it has ended.
func (g *WriteGate) Admit(node string) (done func(), ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed(allNodes) || g.isClosed(node) {
		return nil, false
	}
	g.inFlight++
	return g.endWrite, true
}

func (g *WriteGate) isClosed(node string) bool {
	until := g.closedUntil[node]
	return until != nil && until.Err() == nil
}

func (g *WriteGate) endWrite() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inFlight--
	if g.inFlight == 0 {
		g.drained.wakeAll()
	}
}

// BeginFailover is called before a fault hits the leader. It stops all writes, and waits for the writes
// in flight. The caller calls inForce when the fault has begun, which lets the other nodes get writes
// again. The leader gets none until ctx is over.
//
// In every third failover it does nothing.
func (g *WriteGate) BeginFailover(ctx context.Context, leader string) (inForce func()) {
	g.mu.Lock()
	g.failovers++
	if g.failovers%writingPeriod == 0 {
		g.mu.Unlock()
		return func() {}
	}
	beforeFault, inForce := context.WithCancel(ctx)
	if g.closedUntil == nil {
		g.closedUntil = map[string]context.Context{}
	}
	g.closedUntil[allNodes] = beforeFault
	g.closedUntil[leader] = ctx
	isDrained := g.inFlight == 0
	drained := g.drained.next()
	g.mu.Unlock()
	if !isDrained {
		awaitPauseOrChange(ctx, nil, drained, drainTimeout)
	}
	return inForce
}
