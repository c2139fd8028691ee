package timeline

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/hugepages"
)

// Timeline holds operations until all are known, and their events can be ordered by time. An
// operation takes 72 bytes and has no pointers.
type Timeline struct {
	chunks       [][]span
	spare        []span  // for further chunks
	versions     []int64 // of each span, plus one; it ends at the last span that has one
	N            int
	faults       []*fault
	faultLabels  map[faultLabel]*faultLabel
	clients      []*client
	extras       map[edgeID][]histories.Field
	data         histories.Data
	labels       []label
	labelOf      map[label]int32
	recentLabels [64]int32 // see internLabel

	hasUnknownStarts bool // see UnknownStart
	clientOf         map[Client]*client
}

// New returns an empty timeline.
func New() *Timeline {
	return &Timeline{
		labelOf: map[label]int32{}, faultLabels: map[faultLabel]*faultLabel{},
		extras: map[edgeID][]histories.Field{}, clientOf: map[Client]*client{},
	}
}

// label is what many events have in common.
type label struct {
	shared                   int32 // it comes first, because it is the cheapest to compare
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

// internLabel returns the number of an event's label. Comparing is faster than hashing all texts, so it first tries the
// last label that had the same summary.
func (t *Timeline) internLabel(it *Item) int32 {
	l := label{it.Shared, it.F, it.Word, it.Node, it.Path, it.Error}
	summary := int(it.Shared)*31 + len(it.F)*7 + len(it.Word)*17 + len(it.Path)*3 + len(it.Error)
	if it.Node != "" {
		summary += int(it.Node[len(it.Node)-1]) * 11
	}
	recent := &t.recentLabels[summary%len(t.recentLabels)]
	if len(t.labels) > 0 && t.labels[*recent] == l {
		return *recent
	}
	n, ok := t.labelOf[l]
	if !ok {
		n = int32(len(t.labels))
		t.labelOf[l] = n
		t.labels = append(t.labels, l)
	}
	*recent = n
	return n
}

// AddOperation adds an operation. The type of done is 0 if it has no completion. The call gives the key, and the
// completion gives the version.
func (t *Timeline) AddOperation(who Client, call, done *Item) error {
	if t.N == 1<<30 {
		return call.Errorf("the history has more than %d operations, which is as many as can be ordered by time", t.N)
	}
	if done.Time < call.Time {
		return done.Errorf("expected an operation to return after its call, found it %v before", time.Duration(call.Time-done.Time))
	}
	if t.N%spansPerChunk == 0 {
		t.addChunk()
	}
	number := int32(t.N)
	t.N++
	c := t.clientFor(who)
	s := t.span(number)
	*s = span{client: c.index, key: t.data.Pack(call.Key), turn: int32(len(c.spans)), outcome: done.Type}
	c.spans = append(c.spans, number)
	c.needsTurns = c.needsTurns || (s.turn > 0 && call.Time <= c.lastTime)
	c.lastTime = done.Time
	t.hasUnknownStarts = t.hasUnknownStarts || call.Time == UnknownStart
	for side, it := range [2]*Item{call, done} {
		s.events[side] = half{time: it.Time, value: t.data.Pack(it.Value), label: t.internLabel(it), line: int32(it.Line)}
		if len(it.Extra) > 0 {
			t.extras[edgeID(2*number)+edgeID(side)] = it.Extra
		}
	}
	if v, known := done.Version.Get(); known {
		t.versions = append(t.versions, make([]int64, t.N-len(t.versions))...)
		t.versions[number] = v + 1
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
	it.File = t.clients[s.client].File
	it.Line = int(h.line)
	it.Shared = l.shared
	it.Word = l.word
	if e.id%2 == 1 {
		it.Type = s.outcome
	}
	if i := int(e.id / 2); i < len(t.versions) && t.versions[i] != 0 && (e.id%2 == 1 || s.outcome == 0) {
		it.Version = histories.At(t.versions[i] - 1)
	}
}
