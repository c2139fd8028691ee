package sim

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// host is the machine on which a node runs. It keeps its disk and its clock when the node
// crashes.
type host struct {
	world  *World
	id     node.ID
	index  int
	client bool // a client of the cluster

	boot    node.New
	server  *storeServer // of the store's hosts, which have no machine
	life    uint32       // counts the boots and crashes
	up      bool
	machine node.Machine
	env     *env

	// downs and pauses count the faults that keep the host down or paused.
	downs, pauses int
	// inbox contains events that wait because the host is paused or busy. deferred contains
	// the remaining effects of a callback during which the host was paused.
	inbox    []*item
	deferred []func()
	// cost is how long every callback keeps the host busy.
	cost      time.Duration
	busyUntil time.Duration

	links []*link // to every other host, by index; made when first used
	calls []*call // that are open, oldest first
	disk  *disk
	clock clock

	fuse uint64 // effects left until blow is called; 0 means never
	blow func() // nil means a crash
}

// start boots the node, unless it is up or a fault keeps it down.
func (h *host) start() {
	if h.up || h.downs > 0 {
		return
	}
	w := h.world
	h.life++
	h.up = true
	if h.server != nil {
		w.note(Entry{Kind: Booted, Node: h.id})
		h.server.catchUp()
		return
	}
	h.fuse = 0
	h.env = &env{host: h, rand: w.stream("node "+string(h.id), uint64(h.life))}
	if w.store != nil && !h.client {
		h.env.session = newSession(h.env, w.store)
	}
	w.note(Entry{Kind: Booted, Node: h.id})
	h.machine = h.boot(h.env)
	if h.env.session != nil {
		h.env.session.connect()
	}
	it := w.agenda.take()
	it.kind, it.host, it.boot, it.run = callback, h, h.life, h.machine.Start
	h.accept(it)
}

// crash crashes the node. The rest of the current callback has no effect.
func (h *host) crash() {
	if !h.up {
		return
	}
	w := h.world
	w.note(Entry{Kind: Crashed, Node: h.id})
	h.up = false
	h.life++
	for _, it := range h.inbox {
		w.drop(it, "the node crashed")
	}
	h.inbox, h.deferred = nil, nil
	h.busyUntil = 0
	if h.server != nil {
		h.server.crash()
		return
	}
	h.env.dead = true
	h.machine = nil
	h.closeConnections()
	h.disk.crash()
}

// accept passes an event to the node, as soon as that can handle it.
func (h *host) accept(it *item) {
	if it.boot != h.life || !h.up {
		h.world.agenda.recycle(it)
		return
	}
	if h.pauses > 0 || len(h.inbox) > 0 || h.busyUntil > h.world.now {
		it.state = queued
		h.inbox = append(h.inbox, it)
		return
	}
	h.perform(it)
}

// perform passes an event to the node now.
func (h *host) perform(it *item) {
	if it.state == cancelled {
		return // a timer that was stopped while it waited
	}
	it.state = idle
	switch it.kind {
	case request:
		h.receive(it)
	case answer:
		it.call.finish(it.message, it.err)
	case timeout:
		it.call.expire()
	default:
		it.run()
	}
	h.world.agenda.recycle(it)
	if h.machine != nil && !h.client {
		for _, f := range h.world.turns {
			f(h.id, h.machine)
		}
	}
	if h.cost > 0 && h.up {
		h.busyUntil = h.world.now + h.cost
		h.world.at(h.busyUntil, h.drain)
	}
}

// drain performs the events in the inbox until the host is busy, paused or down.
func (h *host) drain() {
	for h.up && h.pauses == 0 && h.busyUntil <= h.world.now && len(h.inbox) > 0 {
		it := h.inbox[0]
		h.inbox[0] = nil
		h.inbox = h.inbox[1:]
		h.perform(it)
	}
	if len(h.inbox) == 0 {
		h.inbox = nil
	}
}

func (h *host) pause() {
	h.pauses++
	h.world.note(Entry{Kind: Paused, Node: h.id})
}

// resume undoes one pause. The effects of an interrupted callback come first.
func (h *host) resume() {
	if h.pauses == 0 {
		return
	}
	h.pauses--
	if h.pauses > 0 {
		return
	}
	h.world.note(Entry{Kind: Resumed, Node: h.id})
	for len(h.deferred) > 0 && h.up && h.pauses == 0 {
		f := h.deferred[0]
		h.deferred = h.deferred[1:]
		f()
	}
	h.drain()
}

// setClock changes the host's clock and reschedules its timers.
func (h *host) setClock(jump time.Duration, drift int64) {
	w := h.world
	h.clock.set(w.now, jump, drift)
	w.agenda.rebuild(func(e *entry) bool {
		if it := e.item; it.host == h && (it.kind == timer || it.kind == timeout) {
			e.at = h.clock.when(it.local, w.now)
		}
		return true
	})
}

// schedule adds a timer of the host to the agenda.
func (h *host) schedule(it *item, d time.Duration) {
	now := h.world.now
	it.host, it.boot = h, h.life
	it.local = h.clock.at(now) + max(0, d)
	h.world.agenda.add(h.clock.when(it.local, now), it)
}

// Crash crashes a node. Restart boots it again with what its disk has made durable.
func (w *World) Crash(id node.ID) {
	if h := w.byID[id]; h != nil {
		h.crash()
	}
}

// Restart boots a node that is down.
func (w *World) Restart(id node.ID) {
	if h := w.byID[id]; h != nil {
		h.start()
	}
}

// Pause stops a node's execution until Resume. A node that is paused twice must be resumed
// twice.
func (w *World) Pause(id node.ID) {
	if h := w.byID[id]; h != nil {
		h.pause()
	}
}

// Resume undoes one Pause.
func (w *World) Resume(id node.ID) {
	if h := w.byID[id]; h != nil {
		h.resume()
	}
}

// CrashAfter makes a node crash at its n-th call (from 1) to its Env from now on. The calls
// before that have their usual effect, but this one has none.
func (w *World) CrashAfter(id node.ID, n uint64) {
	if h := w.byID[id]; h != nil {
		h.fuse, h.blow = n, nil
	}
}
