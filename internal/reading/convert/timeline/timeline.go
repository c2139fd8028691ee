package timeline

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/radix"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/hugepages"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
)

// Timeline holds operations until all are known, and their events can be ordered by time. An
// operation takes 72 bytes and has no pointers.
type Timeline struct {
	chunks      [][]span
	spare       []span  // for further chunks
	versions    []int64 // of each span, plus one; it ends at the last span that has one
	N           int
	faults      []*fault
	faultLabels map[faultLabel]*faultLabel
	clients     []*client
	extras      map[edgeID][]histories.Field
	data        histories.Data
	labels      []label
	labelOf     map[label]int32

	HasUnknownStarts bool // see UnknownStart

	file          string
	stamped       StampedSide     // in this file
	byNumber      map[int]*client // the clients of this file
	lastClient    *client         // the one of the last event
	taken         map[int]bool    // the numbers of all files
	Unused        int             // above all of them
	labelOfNumber map[int32]int   // see Findings.Labels
}

// label is what many events have in common.
type label struct {
	roleAnswer               int32 // it comes first, because it is the cheapest to compare
	f, word, node, path, err string
}

// span is an operation. If it has no completion, outcome is 0.
type span struct {
	events       [2]half // the call and the completion
	key          histories.Datum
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
	file     string
	stamped  StampedSide
	index    int32
	label    int // its number in its file
	spans    []int32
	open     int   // while the file is read: whether its last operation is; later: how many are
	parallel bool  // its operations overlap, so it is no session
	session  int32 // its number in the history, or noSession
	retired  int32 // the numbers of the turns before this one are not used again
	// needsTurns is set unless each of its calls comes after its previous event. lastTime is the time of that event.
	needsTurns  bool
	lastTime    int64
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

const spansPerChunk = 1 << 7

func (t *Timeline) span(i int32) *span { return &t.chunks[i/spansPerChunk][i%spansPerChunk] }

// addChunk makes room for more spans. A long timeline allocates many chunks at once, so that they can get huge pages.
func (t *Timeline) addChunk() {
	const maxChunksAtOnce = 1024
	if len(t.spare) == 0 {
		t.spare = make([]span, spansPerChunk*min(1+len(t.chunks), maxChunksAtOnce))
		hugepages.Prefer(t.spare)
	}
	t.chunks = append(t.chunks, t.spare[:spansPerChunk])
	t.spare = t.spare[spansPerChunk:]
}

// BeginFile starts the next file. Clients keep their numbers unless another file has the same.
func (t *Timeline) BeginFile(file string, stamped StampedSide) {
	t.stamped = stamped
	t.file = file
	t.lastClient = nil
	t.byNumber = map[int]*client{}
	if t.taken == nil {
		t.taken = map[int]bool{cell.Nobody.Client: true}
		t.labelOf = map[label]int32{}
		t.faultLabels = map[faultLabel]*faultLabel{}
		t.extras = map[edgeID][]histories.Field{}
	}
}

func (t *Timeline) clientFor(number int) *client {
	if t.lastClient != nil && t.lastClient.label == number {
		return t.lastClient
	}
	c := t.byNumber[number]
	if c == nil {
		c = (&client{file: t.file, stamped: t.stamped, index: int32(len(t.clients)), label: number, session: noSession, parallel: number == cell.Nobody.Client})
		if !t.taken[number] {
			c.free = []int{number}
		}
		t.byNumber[number] = c
		t.taken[number] = true
		t.clients = append(t.clients, c)
		t.Unused = max(t.Unused, number+1)
	}
	t.lastClient = c
	return c
}

func (t *Timeline) internLabel(it *Item) int32 {
	const maxLabelsSearched = 8 // most logs have no more, and comparing in place is faster than hashing
	for n := range min(len(t.labels), maxLabelsSearched) {
		if l := &t.labels[n]; l.roleAnswer == it.RoleAnswer && l.f == it.F && l.word == it.Word && l.node == it.Node && l.path == it.Path && l.err == it.Error {
			return int32(n)
		}
	}
	l := label{it.RoleAnswer, it.F, it.Word, it.Node, it.Path, it.Error}
	n, ok := t.labelOf[l]
	if !ok {
		n = int32(len(t.labels))
		t.labelOf[l] = n
		t.labels = append(t.labels, l)
	}
	return n
}

// AddEvent adds the next event of the file, with its additional fields if these are needed.
func (t *Timeline) AddEvent(it *Item, extras bool) error {
	if !it.Process.IsClient() {
		t.addFault(it)
		return nil
	}
	n := it.Process.Client
	c := t.clientFor(n)
	side := 1
	if it.Type == histories.Invoke && c.open == 0 {
		if t.N == 1<<30 {
			return it.Errorf("the history has more than %d operations, which is as many as can be ordered by time", t.N)
		}
		if t.N%spansPerChunk == 0 {
			t.addChunk()
		}
		c.spans = append(c.spans, int32(t.N))
		t.N++
		side = 0
	} else if c.open == 0 && it.Type == histories.Info {
		return nil
	} else if c.open == 0 {
		return it.Errorf("process %d completes %q but has invoked nothing", n, it.F)
	}
	last := c.spans[len(c.spans)-1]
	s := t.span(last)
	switch call := &s.events[0]; {
	case side == 0:
		s.client = c.index
		s.key = t.data.Pack(it.Key)
		s.turn = int32(len(c.spans) - 1)
		c.needsTurns = c.needsTurns || (s.turn > 0 && it.Time <= c.lastTime)
	case it.Type == histories.Invoke:
		return it.Errorf("process %d invokes %q while its operation of line %d is still open", n, it.F, call.line)
	case it.Time < call.time:
		return it.Errorf("expected an operation to return after its call, found it %v before", time.Duration(call.time-it.Time))
	case !it.Key.IsNil() && it.Key != t.data.Unpack(s.key):
		return it.Errorf("process %d completes an operation on key %.40q but the one it invoked at line %d is on key %.40q", n, it.Key, call.line, t.data.Unpack(s.key))
	default:
		s.outcome = it.Type
	}
	c.open = 1 - side
	c.lastTime = it.Time
	event := &s.events[side]
	event.time = it.Time
	event.value = t.data.Pack(it.Value)
	event.label = t.internLabel(it)
	event.line = int32(it.Line)
	if v, known := it.Version.Get(); known {
		t.versions = append(t.versions, make([]int64, max(0, int(last)+1-len(t.versions)))...)
		t.versions[last] = v + 1
	}
	if extras && len(it.Extra) > 0 {
		t.extras[edgeID(2*last)+edgeID(side)] = slices.Clone(it.Extra)
	}
	return nil
}

// unpackEvent fills it with the call or completion that e stands for.
func (t *Timeline) unpackEvent(it *Item, e edge) {
	s := t.span(int32(e.id / 2))
	h := &s.events[e.id%2]
	l := &t.labels[h.label]
	it.Event = histories.Event{} // a literal with all fields would be copied through the stack
	it.Time = e.time
	it.Process.Client = int(s.number)
	it.Type = histories.Invoke
	it.F = l.f
	it.Key = t.data.Unpack(s.key)
	it.Value = t.data.Unpack(h.value)
	it.Node = l.node
	it.Path = l.path
	it.Error = l.err
	if len(t.extras) > 0 {
		it.Extra = t.extras[e.id]
	}
	it.File = t.clients[s.client].file
	it.Line = int(h.line)
	it.RoleAnswer = l.roleAnswer
	it.Word = l.word
	if e.id%2 == 1 {
		it.Type = s.outcome
	}
	if i := int(e.id / 2); i < len(t.versions) && t.versions[i] != 0 && (e.id%2 == 1 || s.outcome == 0) {
		it.Version = histories.At(t.versions[i] - 1)
	}
}

// takeTurns orders the operations of a client. Rows need not be in that order.
//
// Rounding can make a client seem to overlap itself: two operations of 30 ms may both have the start 12 s. They
// keep the order of their rows, and the computed time yields to the logged one. So the first ends when the second
// begins. If the ends are logged, the second begins when the first ends.
func (t *Timeline) takeTurns(c *client, rows bool, rounding time.Duration) {
	start := func(i int32) int64 { return t.span(i).events[0].time }
	end := func(i int32) int64 {
		if s := t.span(i); s.outcome != 0 && s.outcome != histories.Info {
			return s.events[1].time
		}
		return start(i)
	}
	order := func(a, b int32) int {
		if c.stamped == EndStamped {
			return cmp.Compare(end(a), end(b))
		}
		if rows && c.stamped == BothStamped && start(a) == start(b) {
			return cmp.Compare(end(a), end(b))
		}
		return cmp.Compare(start(a), start(b))
	}
	if !c.needsTurns && !t.HasUnknownStarts {
		c.open = 0
		return
	}
	sorted := slices.IsSortedFunc(c.spans, order)
	if !sorted {
		slices.SortStableFunc(c.spans, order)
	}
	if c.stamped == BothStamped {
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
		case c.stamped == EndStamped:
			t.span(next).events[0].time = end(previous)
		default:
			t.span(previous).events[1].time = start(next)
		}
	}
	c.isReordered = !sorted && !c.parallel
	c.open = 0
}

// sortedEdges returns all events in the order of time, with each completion later by the clock error.
func (t *Timeline) sortedEdges(clockError time.Duration) []edge {
	all := make([]edge, 0, 2*t.N+len(t.faults))
	hugepages.Prefer(all)
	for i := range t.faults {
		all = append(all, edge{time: t.faults[i].time, id: edgeID(-1 - i)})
	}
	for i := range int32(t.N) {
		s := t.span(i)
		all = append(all, edge{time: s.events[0].time, id: edgeID(2 * i)})
		if s.outcome != 0 {
			all = append(all, edge{time: s.events[1].time + int64(clockError), id: edgeID(2*i + 1)})
		}
	}
	return radix.Sorted(all, func(e edge) int64 { return e.time })
}

// A Ordering says how the times of a timeline order its events.
type Ordering struct {
	// ClockError is how far the clocks of two clients may differ, and Rounding is the error of computed times.
	ClockError, Rounding time.Duration
	// AreRows is set if records are whole operations, which need not be in their client's order.
	AreRows bool
}

// Findings is what ordering the events has shown.
type Findings struct {
	HasParallelClients bool // some client has several operations at a time
	HasCloseOperations bool // one is called so soon after the end of another that rounding may hide an overlap
	// Split counts the operations that needed a second number of their client. Sessions has the client of each
	// operation as if none did.
	Split    int
	Sessions []int32
	// Labels has, for each new number of a client, the number that the client has in its file.
	Labels map[int32]int
}

// InOrder passes on the events in the order of their times. An operation precedes another only if
// it returned more than the clock error before the other's call. Events cannot say that two operations of
// a client overlap, so it continues under a second number. The caller may take that back with the sessions.
func (t *Timeline) InOrder(o Ordering, take func(*Item) error) (found Findings, err error) {
	if t.HasUnknownStarts {
		t.resolveUnknownStarts()
	}
	for _, c := range t.clients {
		t.takeTurns(c, o.AreRows, o.Rounding)
		found.HasParallelClients = found.HasParallelClients || (c.parallel && c.label != cell.Nobody.Client)
	}
	edges := t.sortedEdges(o.ClockError)
	for from, to := 0, 0; from < len(edges); from = to {
		for to < len(edges) && edges[to].time == edges[from].time {
			to++
		}
		if to-from > 1 {
			t.breakTie(edges[from:to])
		}
	}
	found.HasCloseOperations = o.Rounding > 0 && t.hasCallSoonAfterReturn(edges, o.Rounding)
	found.Sessions = make([]int32, 0, t.N)
	t.labelOfNumber = map[int32]int{}
	found.Labels = t.labelOfNumber
	it := new(Item)
	for _, e := range edges {
		if e.id < 0 {
			t.takeFault(it, int(-1-e.id))
		} else {
			if t.assignClientNumber(e) {
				found.Split++
			}
			if e.id%2 == 0 {
				found.Sessions = append(found.Sessions, t.sessionOf(t.span(int32(e.id/2))))
			}
			t.unpackEvent(it, e)
		}
		if err := take(it); err != nil {
			return found, err
		}
	}
	return found, nil
}

const noSession = -1

// sessionOf returns the client of a call as if no client were split. After most unknown outcomes, it is a new one.
func (t *Timeline) sessionOf(s *span) int32 {
	c := t.clients[s.client]
	if c.parallel {
		return s.number
	}
	if c.session == noSession {
		c.session = s.number
	}
	session := c.session
	if s.outcome == 0 || (s.outcome == histories.Info && !t.keepsClient(s)) {
		c.session = noSession
		c.free = nil
		c.retired = s.turn + 1
	}
	return session
}

func (t *Timeline) keepsClient(s *span) bool {
	call := &t.labels[s.events[0].label]
	return histories.KeepsClient(call.f, call.node != "" || t.labels[s.events[1].label].node != "")
}

// assignClientNumber gives a call a client number without an open operation, and takes it back at the
// completion. It reports whether a session had to be split.
func (t *Timeline) assignClientNumber(e edge) (split bool) {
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
		c.free = append(c.free, t.Unused)
		t.labelOfNumber[int32(t.Unused)] = c.label
		t.Unused++
	}
	n := c.free[len(c.free)-1]
	if s.number, c.free = int32(n), c.free[:len(c.free)-1]; int(s.number) != n {
		s.number = -1 // the builder names the limit
	}
	return c.open > 1 && !c.parallel
}

// A StampedSide says which time of an operation is logged, if the other is computed from a duration.
type StampedSide uint8

const (
	BothStamped StampedSide = iota
	StartStamped
	EndStamped
)

// UnknownStart is the time of a call if the record has only the time at which the client gave up.
const UnknownStart = math.MinInt64 / 2

// resolveUnknownStarts moves such calls to the earliest time of all files, since they may have begun at any time.
func (t *Timeline) resolveUnknownStarts() {
	earliest := int64(math.MaxInt64)
	for i := range int32(t.N) {
		s := t.span(i)
		if s.events[0].time == UnknownStart {
			earliest = min(earliest, s.events[1].time)
		} else {
			earliest = min(earliest, s.events[0].time)
		}
	}
	for i := range int32(t.N) {
		if call := &t.span(i).events[0]; call.time == UnknownStart {
			call.time = earliest
		}
	}
}

// hasCallSoonAfterReturn reports whether some operation is called at most a time after another returned.
func (t *Timeline) hasCallSoonAfterReturn(edges []edge, within time.Duration) bool {
	var last, earlier *edge // the last return, and the last one before its time
	for i := range edges {
		e := &edges[i]
		switch {
		case e.id < 0:
		case e.id%2 == 1:
			if last != nil && last.time < e.time {
				earlier = last
			}
			last = e
		default:
			for _, done := range []*edge{last, earlier} {
				if done != nil && done.time < e.time && e.time-done.time <= int64(within) {
					return true
				}
			}
		}
	}
	return false
}
