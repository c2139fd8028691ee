package sim

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// link is the direction from one host to another. Faults on it are counted, since several
// may be active at the same time.
type link struct {
	from, to *host
	delays   *rand.Rand
	luck     *rand.Rand // decides loss and duplication

	conn *conn // the open connection, if any

	cut       int           // if above 0, messages are lost
	held      int           // if above 0, messages are held back
	unordered int           // if above 0, messages may overtake each other
	slow      time.Duration // added to every delay
	loss      int           // messages in a thousand that are lost
	twice     int           // messages in a thousand that arrive twice
	waiting   []*item       // messages that are held back
}

// conn is a connection. The host that opened it sends requests and receives answers, both
// in order. A call that times out closes its connection, and the next call opens a new one.
// Messages on the old connection may still arrive, even after newer ones on the new
// connection.
type conn struct {
	forth, back time.Duration // when the last message in each direction arrives
	broken      bool          // the host that accepted it has crashed
}

// loopback is how long a message from a node to itself takes.
const loopback = time.Microsecond

func (h *host) link(to *host) *link {
	for len(h.links) <= to.index {
		h.links = append(h.links, make([]*link, len(h.world.hosts)-len(h.links))...)
	}
	l := h.links[to.index]
	if l == nil {
		name := string(h.id) + ">" + string(to.id)
		l = &link{from: h, to: to, delays: h.world.stream("delay "+name, 0)}
		h.links[to.index] = l
	}
	return l
}

func (l *link) connection() *conn {
	if l.conn == nil {
		l.conn = &conn{}
	}
	return l.conn
}

// chance returns true with a probability in thousandths.
func (l *link) chance(perMille int) bool {
	if perMille <= 0 {
		return false
	}
	if l.luck == nil {
		l.luck = l.from.world.stream("luck "+string(l.from.id)+">"+string(l.to.id), 0)
	}
	return l.luck.IntN(1000) < perMille
}

// transmit sends a message over a link. last is when the previous message on the same
// connection arrives.
func (w *World) transmit(l *link, it *item, last *time.Duration) {
	w.messages++
	it.id = w.messages
	it.from, it.host = l.from, l.to
	if l.from == l.to {
		w.message(Sent, it, "")
		w.agenda.add(w.now+loopback, it)
		return
	}
	if it.store != nil {
		w.transmitStore(l, it, last)
		return
	}
	var fate Fate
	if len(w.intercepts) > 0 {
		fate = w.decide(it)
	}
	w.message(Sent, it, "")
	switch {
	case fate.Lose:
		w.drop(it, "a fault selected it")
		return
	case l.cut > 0:
		w.drop(it, "the link is cut")
		return
	case fate.trap != nil:
		fate.trap.catchRequest(w, it)
		return
	case l.chance(l.loss):
		w.drop(it, "chance")
		return
	case l.held > 0:
		it.last = last
		l.waiting = append(l.waiting, it)
		w.message(Held, it, "")
		return
	}
	if fate.Copies > 0 || l.chance(l.twice) {
		w.again(l, it, max(1, fate.Copies))
	}
	ordered := fate.Delay == 0 && l.unordered == 0 && !w.config.Unordered
	w.carry(l, it, last, fate.Delay, ordered)
}

// retransmission is how much later a message arrives that was lost and sent again.
const retransmission = 200 * time.Millisecond

// transmitStore sends a message over a connection with the store. Unlike messages between
// nodes, it is sent again if it is lost, never arrives twice, and never overtakes another.
// Only a cut link loses it, which breaks the connection.
func (w *World) transmitStore(l *link, it *item, last *time.Duration) {
	switch {
	case l.cut > 0:
		w.drop(it, "")
	case l.held > 0:
		it.last = last
		l.waiting = append(l.waiting, it)
	case l.chance(l.loss):
		w.carry(l, it, last, retransmission, true)
	default:
		w.carry(l, it, last, 0, true)
	}
}

// carry schedules the arrival of a message.
func (w *World) carry(l *link, it *item, last *time.Duration, extra time.Duration, ordered bool) {
	at := w.now + w.config.Delay.draw(l.delays) + l.slow + extra
	if ordered && last != nil {
		at = max(at, *last+1)
		*last = at
	}
	w.agenda.add(at, it)
}

// again sends copies of a message, each with its own delay.
func (w *World) again(l *link, it *item, copies int) {
	for range copies {
		double := w.agenda.take()
		*double = *it
		w.message(Doubled, double, "")
		w.carry(l, double, nil, 0, false)
	}
}

// release sends the messages that were held back, in order.
func (l *link) release() {
	waiting := l.waiting
	l.waiting = nil
	for _, it := range waiting {
		l.from.world.carry(l, it, it.last, 0, true)
	}
}

// reaches reports whether a message that arrives at a host reaches the node.
func (w *World) reaches(it *item) bool {
	switch {
	case it.from != it.host && it.from.link(it.host).cut > 0:
		w.message(Lost, it, "the link is cut")
	case it.conn != nil && it.conn.broken:
		w.message(Lost, it, "the connection is closed")
	case !it.host.up:
		w.message(Lost, it, "the node is down")
	default:
		return true
	}
	return false
}

// arrive delivers a request to its node.
func (w *World) arrive(it *item) {
	h, c := it.host, it.call
	if w.reaches(it) {
		it.boot = h.life
		h.accept(it)
		return
	}
	if c != nil && !h.up && h.link(it.from).cut == 0 {
		// The node is down, so its host refuses the connection.
		w.refuse(c, node.ErrUnreachable)
	}
	w.agenda.recycle(it)
}

// arriveAtStore delivers a session's message to a server of the store.
func (w *World) arriveAtStore(it *item) {
	h, c := it.host, it.store
	if w.reaches(it) {
		if c.received++; it.number != c.received {
			c.received = it.number
			it.run = func() { c.server.hangUp(c) }
		}
		it.boot = h.life
		h.accept(it)
		return
	}
	if !h.up {
		c.server.post(c, func() { c.session.lost(c) }) // refused
	}
	w.agenda.recycle(it)
}

// arriveFromStore delivers a server's message to a session.
func (w *World) arriveFromStore(it *item) {
	c := it.store
	if !w.reaches(it) {
		w.agenda.recycle(it)
		return
	}
	if c.receivedBack++; it.number != c.receivedBack {
		c.receivedBack = it.number
		it.run = func() { c.session.lost(c) }
	}
	it.host.accept(it)
}

func (h *host) receive(it *item) {
	h.world.message(Delivered, it, "")
	if it.call == nil {
		h.machine.Receive(it.from.id, it.message, nil)
		return
	}
	c, e := it.call, h.env
	h.machine.Receive(it.from.id, it.message, func(m node.Message) { e.reply(c, m) })
}

func (h *host) send(to node.ID, m node.Message) {
	w := h.world
	target := w.byID[to]
	if target == nil {
		return
	}
	l := h.link(target)
	c := l.connection()
	it := w.agenda.take()
	it.kind, it.message, it.conn = request, m, c
	w.transmit(l, it, &c.forth)
}

// drop discards a message that does not arrive.
func (w *World) drop(it *item, why string) {
	w.message(Lost, it, why)
	w.agenda.recycle(it)
}

// Envelope is a message in transit, as passed to interceptors.
type Envelope struct {
	// ID counts messages from 1.
	ID       uint64
	At       time.Duration
	From, To node.ID
	Message  node.Message
	// Answer reports whether the message is an answer, not a request.
	Answer bool
}

// Kind returns the kind of the message: the result of its method Kind, or the name of its
// type if it has none.
func (e *Envelope) Kind() string { return kindOf(e.Message) }

func kindOf(m node.Message) string {
	if k, ok := m.(interface{ Kind() string }); ok {
		return k.Kind()
	}
	if m == nil {
		return ""
	}
	t := reflect.TypeOf(m)
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return strings.TrimPrefix(t.Name(), "*")
}

// Fate is what happens to a message. The zero Fate changes nothing.
type Fate struct {
	Lose   bool          // the message never arrives
	Delay  time.Duration // added to the delay of the message, which may then be overtaken
	Copies int           // how many copies arrive in addition

	trap *requestTrap // that takes the message
}

type interceptor struct {
	decide func(*Envelope, *Fate)
}

// Intercept makes f decide the fate of every message between nodes, until remove is called.
// The Fate passed to f contains what earlier interceptors have decided. f must not keep the
// Envelope.
func (w *World) Intercept(f func(*Envelope, *Fate)) (remove func()) {
	i := &interceptor{f}
	w.intercepts = append(w.intercepts, i)
	return func() {
		// The list is copied, because decide may be iterating over it.
		w.intercepts = slices.DeleteFunc(slices.Clone(w.intercepts), func(other *interceptor) bool { return other == i })
	}
}

func (w *World) decide(it *item) Fate {
	e := Envelope{ID: it.id, At: w.now, From: it.from.id, To: it.host.id, Message: it.message, Answer: it.kind == answer}
	var fate Fate
	for _, i := range w.intercepts {
		i.decide(&e, &fate)
	}
	return fate
}
