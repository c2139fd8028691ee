package messages

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// client adapts a systems.Messenger to systems.Client, so that it is driven and recorded
// like others.
type client struct {
	logs systems.Logs
	node string
	role systems.Role
	open systems.Messenger // nil if it could not be reopened
	// used is set if the system has seen the client do something, told if the history
	// contains which logs it reads.
	used, told bool
	last       systems.Delivery
	// known is the minimum length of each log, by the offsets that any client received.
	known []atomic.Int64
}

// instead maps roles that a system may not have to those that replace them.
var instead = map[systems.Role]systems.Role{systems.GroupMember: systems.Reader, systems.Transactor: systems.Sender}

// open opens a client of a role, or of the one that replaces it.
func (w *Workload) open(ctx context.Context, node string, role systems.Role) (*client, error) {
	m, err := w.logs.Open(ctx, node, role)
	if other, ok := instead[role]; ok && errors.Is(err, errors.ErrUnsupported) {
		return w.open(ctx, node, other)
	}
	return &client{logs: w.logs, node: node, role: role, open: m, known: w.known}, err
}

// Prepare does nothing.
func (c *client) Prepare(context.Context, *systems.Op) error { return nil }

// Identity never changes: the history learns of a new client of the system from its first
// operation.
func (c *client) Identity() string { return "" }

// Close closes the client.
func (c *client) Close() error {
	if c.open == nil {
		return nil
	}
	return c.open.Close()
}

// rejoins is the fraction of polls by members before which they leave their group and
// join it again.
const rejoins = 0.005

// next returns a random operation. A client that polls first declares which logs it
// reads.
func (c *client) next(rng *rand.Rand, number func() int64) systems.Op {
	again := rng.Float64() < rejoins
	var send []systems.Message
	if c.role == systems.Sender || c.role == systems.Transactor {
		send = draw(rng, c.logs.Count(), c.role == systems.Transactor)
	}
	if c.role != systems.Sender && (!c.told || again && c.role != systems.Reader) {
		return c.first()
	}
	for i := range send {
		send[i].Value = number()
	}
	return c.operation(send)
}

// operation returns what the client does at one time: it polls, sends messages, or both.
func (c *client) operation(send []systems.Message) systems.Op {
	op := systems.Op{F: "send", Value: asked(c.role != systems.Sender, send)}
	switch {
	case c.role == systems.Transactor:
		op.F = "txn"
	case c.role != systems.Sender:
		op.F = "poll"
	case len(send) > 1:
		op.F = "batch"
	}
	return op
}

// first returns the operation by which a client declares which logs it reads.
func (c *client) first() systems.Op {
	all := make([]histories.Value, c.logs.Count())
	for i := range all {
		all[i] = histories.Int(int64(i))
	}
	op := systems.Op{F: "subscribe", Value: histories.List(all...)}
	if c.role == systems.Reader {
		op.F = "assign"
	}
	return op
}

// Invoke executes an operation.
func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	if op.F == "assign" || op.F == "subscribe" {
		return c.begin(ctx)
	}
	c.used = true
	poll, send := parse(op.Value)
	d := c.open.Do(ctx, poll, send)
	c.last = d
	for _, m := range slices.Concat(d.Polled, d.Sent) {
		if offset, told := m.Offset.Get(); told {
			end := &c.known[m.Log]
			for n := end.Load(); n <= offset && !end.CompareAndSwap(n, offset+1); n = end.Load() {
			}
		}
	}
	o := systems.Outcome{Type: d.Type, Value: answered(poll, send, d), Extra: moved(d.Moved), Node: d.Node, Err: d.Err}
	switch {
	case d.Type == histories.OK:
	case len(send) == 0 && len(d.Polled) > 0:
		o.Type = histories.OK // the client continues after these
	case len(send) == 0:
		o.Type = histories.Fail
	case d.Type != histories.Fail:
		c.told = false // it continues as another process
	}
	return o
}

// begin makes the system treat the client as a new one, unless it already is.
func (c *client) begin(ctx context.Context) (o systems.Outcome) {
	o.Type = histories.Fail
	if c.used || c.open == nil {
		if o.Err = c.Close(); o.Err != nil {
			return o
		}
		if c.open, o.Err = c.logs.Open(ctx, c.node, c.role); o.Err != nil {
			c.open, c.told = nil, false
			return o
		}
	}
	c.used, c.told = false, true
	o.Type = histories.OK
	return o
}
