package formats

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// timeline holds operations until all are known, and their events can be ordered by time. An
// operation takes 80 bytes and has no pointers.
type timeline struct {
	chunks  [][]span
	n       int
	faults  []item
	clients []*client
	extras  map[edgeID][]histories.Field
	data    histories.Data
	labels  []label
	labelOf map[label]int32
	recent  memo[label, int32]

	hasUnknownStarts bool // see unknownStart

	file     string
	stamped  stampedSide     // in this file
	byNumber map[int]*client // the clients of this file
	taken    map[int]bool    // the numbers of all files
	unused   int             // above all of them
}

// label is what many events have in common.
type label struct {
	f, node, path, err string
	roleAnswer         int32
}

// span is an operation. If it has no completion, outcome is 0.
type span struct {
	events       [2]half // the call and the completion
	key          histories.Datum
	version      int64 // plus one
	client, turn int32 // turn is its place among the client's operations
	number       int32 // the client's number in the history
	outcome      histories.Type
}

type half struct {
	time        int64
	value       histories.Datum
	label, line int32
}

// client is a process of one file.
type client struct {
	file        string
	stamped     stampedSide
	index       int32
	label       int // its number in its file
	spans       []int32
	open        int   // while the file is read: whether its last operation is; later: how many are
	parallel    bool  // its operations overlap, so it is no session
	session     int32 // its number in the history, or noSession
	retired     int32 // the numbers of the turns before this one are not used again
	isReordered bool  // its turns are not in the order of its file
	free        []int // its numbers that have no open operation
}

// An edgeID names an event: twice the number of its span, plus one for the completion. Faults
// count down from -1.
type edgeID int32

// edge is an event in the order of time.
type edge struct {
	time int64
	id   edgeID
}

const spansPerChunk = 1 << 12

func (t *timeline) span(i int32) *span { return &t.chunks[i/spansPerChunk][i%spansPerChunk] }

// beginFile starts the next file. Clients keep their numbers unless another file has the same.
func (t *timeline) beginFile(file string, stamped stampedSide) {
	t.stamped = stamped
	t.file = file
	t.byNumber = map[int]*client{}
	if t.taken == nil {
		t.taken = map[int]bool{nobody.Client: true}
		t.labelOf = map[label]int32{}
		t.extras = map[edgeID][]histories.Field{}
	}
}

func (t *timeline) clientFor(number int) *client {
	c := t.byNumber[number]
	if c == nil {
		c = (&client{file: t.file, stamped: t.stamped, index: int32(len(t.clients)), label: number, session: noSession, parallel: number == nobody.Client})
		if !t.taken[number] {
			c.free = []int{number}
		}
		t.byNumber[number] = c
		t.taken[number] = true
		t.clients = append(t.clients, c)
		t.unused = max(t.unused, number+1)
	}
	return c
}

func (t *timeline) internLabel(l label) int32 {
	return t.recent.get(l, func(l label) int32 {
		n, ok := t.labelOf[l]
		if !ok {
			n = int32(len(t.labels))
			t.labelOf[l] = n
			t.labels = append(t.labels, l)
		}
		return n
	})
}

// addEvent adds the next event of the file, with its additional fields if these are needed.
func (t *timeline) addEvent(it *item, extras bool) error {
	if !it.Process.IsClient() {
		t.faults = append(t.faults, *it)
		return nil
	}
	n := it.Process.Client
	c := t.clientFor(n)
	side := 1
	if it.Type == histories.Invoke && c.open == 0 {
		if t.n == 1<<30 {
			return it.errorf("the history has more than %d operations, which is as many as can be ordered by time", t.n)
		}
		if t.n%spansPerChunk == 0 {
			t.chunks = append(t.chunks, make([]span, spansPerChunk))
		}
		c.spans = append(c.spans, int32(t.n))
		t.n++
		side = 0
	} else if c.open == 0 && it.Type == histories.Info {
		return nil
	} else if c.open == 0 {
		return it.errorf("process %d completes %q but has invoked nothing", n, it.F)
	}
	last := c.spans[len(c.spans)-1]
	s := t.span(last)
	switch call := &s.events[0]; {
	case side == 0:
		s.client, s.key = c.index, t.data.Pack(it.Key)
	case it.Type == histories.Invoke:
		return it.errorf("process %d invokes %q while its operation of line %d is still open", n, it.F, call.line)
	case it.Time < call.time:
		return it.errorf("expected an operation to return after its call, found it %v before", time.Duration(call.time-it.Time))
	case !it.Key.IsNil() && it.Key != t.data.Unpack(s.key):
		return it.errorf("process %d completes an operation on key %.40q but the one it invoked at line %d is on key %.40q", n, it.Key, call.line, t.data.Unpack(s.key))
	default:
		s.outcome = it.Type
	}
	c.open = 1 - side
	s.events[side] = half{it.Time, t.data.Pack(it.Value), t.internLabel(label{it.F, it.Node, it.Path, it.Error, it.roleAnswer}), int32(it.line)}
	if v, known := it.Version.Get(); known {
		s.version = v + 1
	}
	if extras && len(it.Extra) > 0 {
		t.extras[edgeID(2*last)+edgeID(side)] = slices.Clone(it.Extra)
	}
	return nil
}

// unpackEvent fills it with the call or completion that e stands for.
func (t *timeline) unpackEvent(it *item, e edge) {
	s := t.span(int32(e.id / 2))
	h := &s.events[e.id%2]
	l := &t.labels[h.label]
	it.Event = histories.Event{
		Time: e.time, Process: histories.Process{Client: int(s.number)}, Type: histories.Invoke,
		F: l.f, Key: t.data.Unpack(s.key), Value: t.data.Unpack(h.value), Node: l.node, Path: l.path, Error: l.err, Extra: t.extras[e.id],
	}
	it.file = t.clients[s.client].file
	it.line = int(h.line)
	it.roleAnswer = l.roleAnswer
	if e.id%2 == 1 {
		it.Type = s.outcome
	}
	if s.version != 0 && (e.id%2 == 1 || s.outcome == 0) {
		it.Version = histories.At(s.version - 1)
	}
}

// takeTurns orders the operations of a client. Rows need not be in that order.
//
// Rounding can make a client seem to overlap itself: two operations of 30 ms may both have the start 12 s. They
// keep the order of their rows, and the computed time yields to the logged one. So the first ends when the second
// begins. If the ends are logged, the second begins when the first ends.
func (t *timeline) takeTurns(c *client, rows bool, rounding time.Duration) {
	start := func(i int32) int64 { return t.span(i).events[0].time }
	end := func(i int32) int64 {
		if s := t.span(i); s.outcome != 0 && s.outcome != histories.Info {
			return s.events[1].time
		}
		return start(i)
	}
	order := func(a, b int32) int {
		if c.stamped == endStamped {
			return cmp.Compare(end(a), end(b))
		}
		if rows && c.stamped == bothStamped && start(a) == start(b) {
			return cmp.Compare(end(a), end(b))
		}
		return cmp.Compare(start(a), start(b))
	}
	sorted := slices.IsSortedFunc(c.spans, order)
	if !sorted {
		slices.SortStableFunc(c.spans, order)
	}
	if c.stamped == bothStamped {
		rounding = 0
	}
	for turn, i := range c.spans {
		t.span(i).turn = int32(turn)
		c.parallel = c.parallel || (turn > 0 && end(c.spans[turn-1])-start(i) > int64(rounding))
	}
	for turn := 1; turn < len(c.spans) && rounding > 0 && !c.parallel; turn++ {
		previous, next := c.spans[turn-1], c.spans[turn]
		switch {
		case end(previous) <= start(next):
		case c.stamped == endStamped:
			t.span(next).events[0].time = end(previous)
		default:
			t.span(previous).events[1].time = start(next)
		}
	}
	c.isReordered = !sorted && !c.parallel
	c.open = 0
}

// sortedEdges returns all events in the order of time, with each completion later by the clock error.
func (t *timeline) sortedEdges(clockError time.Duration) []edge {
	all := make([]edge, 0, 2*t.n+len(t.faults))
	for i := range t.faults {
		all = append(all, edge{time: t.faults[i].Time, id: edgeID(-1 - i)})
	}
	for i := range int32(t.n) {
		s := t.span(i)
		all = append(all, edge{time: s.events[0].time, id: edgeID(2 * i)})
		if s.outcome != 0 {
			all = append(all, edge{time: s.events[1].time + int64(clockError), id: edgeID(2*i + 1)})
		}
	}
	return sortEdges(all)
}

// sortEdges is a stable radix sort. Sorting by comparisons would take as long as reading the file.
func sortEdges(from []edge) []edge {
	if len(from) == 0 {
		return nil
	}
	first, last := from[0].time, from[0].time
	for _, e := range from {
		first, last = min(first, e.time), max(last, e.time)
	}
	const width = 11
	to := make([]edge, len(from))
	for shift := 0; shift < bits.Len64(uint64(last-first)); shift += width {
		digit := func(e edge) uint64 { return uint64(e.time-first) >> shift % (1 << width) }
		var next [1<<width + 1]int
		for _, e := range from {
			next[digit(e)+1]++
		}
		for d := range 1 << width {
			next[d+1] += next[d]
		}
		for _, e := range from {
			to[next[digit(e)]] = e
			next[digit(e)]++
		}
		from, to = to, from
	}
	return from
}

// byTime passes on the events in the order of their times. An operation precedes another only if
// it returned more than the clock error before the other's call. Events cannot say that two operations of
// a client overlap, so it continues under a second number. rejoinClients takes that back in the history.
func (r *reading) byTime() error {
	t := r.timeline
	if t.hasUnknownStarts {
		t.resolveUnknownStarts()
	}
	rounding := r.precision.maxError()
	for _, c := range t.clients {
		t.takeTurns(c, r.intervals, rounding)
		r.hasParallelClients = r.hasParallelClients || (c.parallel && c.label != nobody.Client)
	}
	edges := t.sortedEdges(r.ClockError)
	for from, to := 0, 0; from < len(edges); from = to {
		for to < len(edges) && edges[to].time == edges[from].time {
			to++
		}
		if to-from > 1 {
			t.breakTie(edges[from:to], r.touching)
		}
	}
	r.hasCloseOperations = rounding > 0 && t.hasCallSoonAfterReturn(edges, rounding)
	split := 0
	sessions := make([]int32, 0, t.n)
	it := new(item)
	for _, e := range edges {
		if e.id < 0 {
			*it = t.faults[-1-e.id]
		} else {
			if t.assignClientNumber(e) {
				split++
			}
			if e.id%2 == 0 {
				sessions = append(sessions, t.sessionOf(t.span(int32(e.id/2))))
			}
			t.unpackEvent(it, e)
			r.normalizeAbsentValue(it)
		}
		it.Time -= r.clock.earliest
		if err := r.deliverEvent(it); err != nil {
			return err
		}
	}
	r.timeline = nil
	r.clock.earliest = 0
	if r.ClockError > 0 {
		r.addNote("ordered by time; operations at most %v apart count as concurrent", r.ClockError)
	} else {
		r.addNote("ordered by time, as from one clock; for several, set --clock-error")
	}
	switch {
	case split == 0:
	case r.converts || r.touching:
		r.addNote("operations that count as concurrent with their client's previous one, and have a new client number: %d", split)
	default:
		r.sessions = sessions
	}
	return nil
}

const noSession = -1

// sessionOf returns the client of a call as if no client were split. After an unknown outcome, it is a new one.
func (t *timeline) sessionOf(s *span) int32 {
	c := t.clients[s.client]
	if c.parallel {
		return s.number
	}
	if c.session == noSession {
		c.session = s.number
	}
	session := c.session
	if s.outcome == histories.Info || s.outcome == 0 {
		c.session = noSession
		c.free = nil
		c.retired = s.turn + 1
	}
	return session
}

// rejoinClients gives each operation the number of its client, if byTime had to split some.
func (r *reading) rejoinClients(h *histories.History) {
	for i, session := range r.sessions {
		h.Operations[i].Process = session
	}
	h.ClientsOverlap = len(r.sessions) > 0
	r.sessions = nil
}

// assignClientNumber gives a call a client number without an open operation, and takes it back at the
// completion. It reports whether a session had to be split.
func (t *timeline) assignClientNumber(e edge) (split bool) {
	s := t.span(int32(e.id / 2))
	c := t.clients[s.client]
	if e.id%2 == 1 {
		c.open--
		if s.turn >= c.retired && !c.parallel {
			c.free = append(c.free, int(s.number))
		}
		return false
	}
	c.open++
	if len(c.free) == 0 {
		c.free = append(c.free, t.unused)
		t.unused++
	}
	n := c.free[len(c.free)-1]
	if s.number, c.free = int32(n), c.free[:len(c.free)-1]; int(s.number) != n {
		s.number = -1 // the builder names the limit
	}
	return c.open > 1 && !c.parallel
}
