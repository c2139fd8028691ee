package sim

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// call is a request that waits for its answer.
type call struct {
	caller   *host
	life     uint32
	target   *host // nil if there is no such node
	conn     *conn
	done     func(node.Message, error)
	over     bool
	patience item
}

func (h *host) call(to node.ID, m node.Message, patience time.Duration, done func(node.Message, error)) {
	w := h.world
	c := &call{caller: h, life: h.life, target: w.byID[to], done: done}
	h.calls = append(h.calls, c)
	c.patience = item{kind: timeout, call: c}
	h.schedule(&c.patience, patience)
	if c.target == nil {
		w.respond(c, node.ErrUnreachable, w.now+loopback)
		return
	}
	l := h.link(c.target)
	c.conn = l.connection()
	it := w.agenda.take()
	it.kind, it.message, it.call, it.conn = request, m, c, c.conn
	w.transmit(l, it, &c.conn.forth)
}

// answer sends the answer to a call.
func (h *host) answer(c *call, m node.Message) {
	w := h.world
	if c.over {
		return // the caller has closed the connection
	}
	it := w.agenda.take()
	it.kind, it.message, it.call, it.boot = answer, m, c, c.life
	w.transmit(h.link(c.caller), it, &c.conn.back)
}

// refuse ends a call with an error that the target's host sends, since its node cannot
// answer.
func (w *World) refuse(c *call, err error) {
	l := c.target.link(c.caller)
	if c.over || l.cut > 0 {
		return
	}
	at := w.now + loopback
	if l.from != l.to {
		at = w.now + w.config.Delay.draw(l.delays) + l.slow
	}
	w.respond(c, err, at)
}

func (w *World) respond(c *call, err error, at time.Duration) {
	it := w.agenda.take()
	it.kind, it.err, it.call, it.boot = answer, err, c, c.life
	it.host, it.from = c.caller, c.target
	w.agenda.add(at, it)
}

// arriveAnswer delivers an answer to the caller.
func (w *World) arriveAnswer(it *item) {
	c := it.call
	if it.from != nil && it.from != it.host && it.from.link(it.host).cut > 0 {
		w.drop(it, "the link is cut")
		return
	}
	if c.over {
		w.drop(it, "the caller no longer waits")
		return
	}
	it.host.accept(it)
}

// finish ends a call with its answer or an error.
func (c *call) finish(m node.Message, err error) {
	if c.over {
		return // answered twice
	}
	c.patience.Stop()
	c.close()
	c.done(m, err)
}

// expire ends a call that has timed out, and closes its connection.
func (c *call) expire() {
	if c.over {
		return
	}
	if c.target != nil {
		if l := c.caller.link(c.target); l.conn == c.conn {
			l.conn = nil
		}
	}
	c.close()
	c.done(nil, node.ErrTimeout)
}

func (c *call) close() {
	c.over = true
	c.caller.calls = slices.DeleteFunc(c.caller.calls, func(other *call) bool { return other == c })
}

// closeConnections does what a host's kernel does when a process dies. Callers that wait
// for an answer get node.ErrReset, and messages in transit to the process are refused. What
// the process has sent still arrives.
func (h *host) closeConnections() {
	w := h.world
	for _, c := range h.calls {
		w.agenda.cancel(&c.patience)
		c.over = true
	}
	h.calls = nil
	for _, l := range h.links {
		if l != nil {
			l.conn = nil
		}
	}
	for _, other := range w.hosts {
		if other == h || h.index >= len(other.links) || other.links[h.index] == nil {
			continue
		}
		l := other.links[h.index]
		if l.conn != nil {
			l.conn.broken = true
			l.conn = nil
		}
		for _, c := range other.calls {
			if c.target == h {
				c.conn.broken = true
				w.refuse(c, node.ErrReset)
			}
		}
	}
}
