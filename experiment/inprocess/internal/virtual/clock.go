package virtual

import (
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// clockSkew is a fault of a node's clock.
type clockSkew struct {
	offset time.Duration
	rate   float64
}

// SkewClock adds up with the other faults of the clock, and outlasts a restart. When it is healed, the offset is
// taken back. What the rate has gained or lost stays, so that a drift causes no jump.
func (h hardware) SkewClock(offset time.Duration, rate float64) (heal func() error, err error) {
	n := h.node
	s := &clockSkew{offset, rate}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.setSkews(append(n.skews, s))
	return func() error {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.setSkews(slices.DeleteFunc(n.skews, func(other *clockSkew) bool { return other == s }))
		return nil
	}, nil
}

// setSkews is called with the lock held.
func (n *node) setSkews(skews []*clockSkew) {
	sum := clockSkew{rate: 1}
	for _, s := range skews {
		sum.offset += s.offset
		sum.rate *= s.rate
	}
	n.skews = skews
	n.clock = n.clock.Skewed(sum.offset, sum.rate)
	if n.current != nil {
		n.current.seededProcess().SetClock(n.clock)
		n.cluster.deployment.Kernel.NoteClock(&n.current.Process)
	}
}

// nodeContext is one of ours that a node is given. It tells its deadline by that node's clock.
type nodeContext struct {
	context.Context
	deadline time.Time
}

func (c nodeContext) Deadline() (time.Time, bool) { return c.deadline, true }

// onOwnClock is called by a goroutine of a node.
func onOwnClock(ctx context.Context) context.Context {
	if deadline, ok := ctx.Deadline(); ok {
		return nodeContext{ctx, seeded.FromTrueClock(deadline)}
	}
	return ctx
}
