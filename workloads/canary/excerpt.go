package canary

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Excerpt is a part of what clients did, as a history that can be judged alone. It has every
// event since it began, and of the time before only what these are judged by. Nothing in it is
// more certain than it was, so what is wrong in an excerpt is also wrong in the whole history.
type Excerpt struct {
	// Began is the time of its first event.
	Began time.Time
	// Lacks reports that an answer is missing, because its value is older than what the
	// excerpt has.
	Lacks bool

	of     *Report
	start  int64          // the same as Began
	events int            // how many it has
	next   int            // the first event of the report that it does not have
	from   int64          // the first write that is among the events
	older  map[int64]bool // the earlier writes that it has
}

// The operations of a history.
const (
	write = "write"
	read  = "read"
	key   = "canary"
)

// most limits how many events are kept.
const most = 50_000

// recent keeps the events of the last minutes, and of the time before them what reads had shown.
// Of earlier writes it only keeps the last one: the judge knows which were acknowledged, and
// their values are their order.
type recent struct {
	origin time.Time // from which times are measured
	events []moment
	gone   int // how many events are no longer kept
	actors int // how many clients there were

	acked   moment           // the last acknowledged write before events
	pending map[int]moment   // by client: what had begun before events, and was not over
	clients map[place]moment // the newest value that the client of each node had read before
	nodes   map[place]moment // and that each node had returned
}

// moment is an event, how far the writer was then, and its place among all events: 0 if that is not
// known.
type moment struct {
	histories.Event
	writer int64
	at     int
}

// value is what was written or read.
func (m *moment) value() int64 {
	n, _ := m.Value.AsInt()
	return n
}

// passed says how far the writer is: each write begins and ends.
func (j *Judge) passed() int64 {
	if j.open {
		return 2 * j.begun
	}
	return 2*j.begun + 1
}

func (k *recent) actor() histories.Process {
	k.actors++
	return histories.Process{Client: k.actors}
}

// note keeps an event that the judge was told of.
func (r *Report) note(at time.Time, e histories.Event) {
	k := &r.recent
	if r.Keep == 0 {
		return
	}
	if k.origin.IsZero() {
		k.origin, k.pending, k.clients, k.nodes = at, map[int]moment{}, map[place]moment{}, map[place]moment{}
	}
	e.Key, e.Time = histories.String(key), int64(at.Sub(k.origin))
	k.events = append(k.events, moment{e, r.judge.passed(), k.gone + len(k.events) + 1})
	isOld := func(i int) bool { return len(k.events)-i > most || e.Time-k.events[i].Time > int64(r.Keep) }
	old := len(k.events) / 4
	if !isOld(old) { // the others are moved seldom
		return
	}
	for isOld(old) {
		old++
	}
	for _, m := range k.events[:old] {
		r.forget(m)
	}
	k.events, k.gone = slices.Delete(k.events, 0, old), k.gone+old
}

// forget keeps of an event only what later ones are judged by.
func (r *Report) forget(m moment) {
	k, client, value := &r.recent, m.Process.Client, m.value()
	if m.Type == histories.Invoke {
		k.pending[client] = m
		return
	}
	asked := place{k.pending[client].Node, m.Path}
	delete(k.pending, client)
	switch {
	case m.Type != histories.OK, value <= 0, 2*value > m.writer: // nobody had written it
	case m.F == write:
		k.acked = m
	default:
		if last := k.clients[asked]; last.Process != m.Process || last.value() < value {
			k.clients[asked] = m
		}
		if last := k.nodes[place{m.Node, m.Path}]; last.value() < value {
			k.nodes[place{m.Node, m.Path}] = m
		}
		first := r.judge.path(m.Path).first
		if i := slices.IndexFunc(first, func(s sighting) bool { return s.value == value }); i >= 0 && first[i].read == nil {
			first[i].read = &m
		}
	}
}

// Excerpt begins an excerpt with all events that are still kept, and returns its first events.
func (r *Report) Excerpt() (*Excerpt, []histories.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	k := &r.recent
	x := &Excerpt{of: r, next: k.gone, from: r.judge.begun + 1, older: map[int64]bool{}}
	if i := slices.IndexFunc(k.events, func(m moment) bool { return m.F == write && m.Type == histories.Invoke }); i >= 0 {
		x.from = k.events[i].value()
	}
	if len(k.events) > 0 {
		x.start = k.events[0].Time
	}
	before := r.before(x)
	oldest := x.start - int64(r.MaxStaleness) // what is older counts as that old
	for i := range slices.Backward(before) {
		x.start = max(oldest, min(x.start, before[i].Time))
		before[i].Time = x.start
	}
	x.Began = k.origin.Add(time.Duration(x.start))
	events := x.add(before)
	return x, append(events, x.add(x.following())...)
}

// Next returns the events since the last call.
func (x *Excerpt) Next() ([]histories.Event, error) {
	x.of.mu.Lock()
	defer x.of.mu.Unlock()
	if x.next < x.of.recent.gone {
		return nil, errors.New("there are too many operations to record them")
	}
	return x.add(x.following()), nil
}

// following returns what is kept and not in the excerpt yet.
func (x *Excerpt) following() []moment {
	k := &x.of.recent
	from := x.next - k.gone
	x.next = k.gone + len(k.events)
	return k.events[from:]
}

// add gives events their places in the excerpt.
func (x *Excerpt) add(some []moment) (events []histories.Event) {
	for _, m := range some {
		if v := m.value(); m.F == read && v > 0 && v < x.from && !x.older[v] {
			x.Lacks = true
			m.Type, m.Value, m.Version = histories.Fail, histories.Nil, histories.Version{}
			m.Error = fmt.Sprintf("returned %d, which was written long before this recording", v)
		}
		m.Index, m.Time = x.events, max(0, m.Time-x.start)
		x.events++
		events = append(events, m.Event)
	}
	return events
}

// before returns what an excerpt needs of the time before the events that are kept. Reads of which
// only the end is known begin when their value was written.
func (r *Report) before(x *Excerpt) (all []moment) {
	reads, busy, unfinished := r.readBefore(x), map[int]bool{}, int64(0)
	for _, m := range r.recent.pending {
		if m.F == write {
			unfinished = m.value()
			x.older[unfinished] = true
		}
		all = append(all, m)
	}
	for _, value := range slices.Sorted(maps.Keys(x.older)) {
		if value != unfinished {
			all = append(all, r.written(value)...)
		}
	}
	for _, m := range reads {
		if busy[m.Process.Client] {
			m.Process = r.recent.actor()
		}
		busy[m.Process.Client] = true
		begin := moment{histories.Event{Type: histories.Invoke, Process: m.Process, F: read, Key: m.Key, Node: m.Node, Path: m.Path, Time: m.Time}, 2 * m.value(), 0}
		all = append(all, begin, m)
	}
	slices.SortFunc(all, func(a, b moment) int {
		if order := cmp.Compare(a.writer, b.writer); order != 0 || a.F != b.F {
			return cmp.Or(order, cmp.Compare(b.F, a.F)) // the write comes first
		}
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.Process.Client, b.Process.Client))
	})
	return all
}

// readBefore returns the earlier reads that an excerpt needs, and notes which writes it needs.
func (r *Report) readBefore(x *Excerpt) (reads []moment) {
	k := &r.recent
	need := func(some ...moment) {
		slices.SortFunc(some, func(a, b moment) int { return cmp.Compare(a.Time, b.Time) })
		for _, m := range some {
			if !slices.ContainsFunc(reads, func(n moment) bool { return n.Process == m.Process && n.Time == m.Time }) {
				reads = append(reads, m)
			}
		}
	}
	need(slices.Collect(maps.Values(k.clients))...)
	need(slices.Collect(maps.Values(k.nodes))...)
	for _, m := range slices.Concat(reads, k.events, []moment{k.acked}) {
		if v := m.value(); v > 0 && v < x.from {
			x.older[v] = true
		}
	}
	for _, value := range slices.Sorted(maps.Keys(x.older)) {
		for _, p := range r.judge.paths {
			if i := slices.IndexFunc(p.first, func(s sighting) bool { return s.value == value }); i >= 0 && p.first[i].read != nil {
				need(*p.first[i].read)
			}
		}
		// The next write shows since when the value is old.
		if i := slices.IndexFunc(r.judge.acked, func(a ack) bool { return a.Value > value }); i >= 0 && r.judge.acked[i].Value < x.from {
			x.older[r.judge.acked[i].Value] = true
		}
	}
	return reads
}

// written returns an earlier write, with what is still known of it.
func (r *Report) written(value int64) []moment {
	e := histories.Event{Type: histories.Invoke, Process: r.recent.actor(), F: write, Key: histories.String(key), Value: histories.Int(value), Time: math.MaxInt64}
	begin, end := moment{e, 2 * value, 0}, moment{e, 2*value + 1, 0}
	end.Type = histories.OK
	if r.judge.doubts(value) {
		end.Type = histories.Info
	}
	if i := slices.IndexFunc(r.judge.acked, func(a ack) bool { return a.Value == value }); i >= 0 {
		a := &r.judge.acked[i]
		begin.Time, end.Time = int64(a.Begun.Sub(r.recent.origin)), int64(a.Done.Sub(r.recent.origin))
		begin.Node, end.Node = a.Node, a.Node
		end.Version = known(a.version)
	}
	if last := &r.recent.acked; last.value() == value { // it may be lost since
		end.Node, end.Version = last.Node, last.Version
	}
	return []moment{begin, end}
}
