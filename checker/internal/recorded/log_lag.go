package recorded

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// LogLag says by how many records a node was behind a replicated log, such as Kafka's metadata log,
// when it answered a read. Each read reports the offset up to which its node had applied the log. The
// log itself is not in the history, so the lag is the larger of two lower bounds. One is the distance
// to the highest offset that any read has shown. The other is the number of changes to the key that
// the read lacks:
//
//	c1 answers from offset 60
//	b2 answers from offset 55       at least 5 records behind
//	the leader of t-0 changes twice
//	b3 names the old leader of t-0  at least 2 records behind, even from offset 60
type LogLag struct {
	h *histories.History
	// ends has each read that showed a higher offset than all before it. changes has, for each key,
	// each write with a higher version than all before it.
	ends    []highWaterMark
	changes [][]highWaterMark
}

// highWaterMark is an offset or a version that some operation had shown by a position in the history.
type highWaterMark struct {
	position int32
	number   int64
}

// NewLogLag indexes the offsets and versions of a history. It returns nil if no read reports an offset.
func NewLogLag(h *histories.History) *LogLag {
	l := &LogLag{h: h}
	for i := range h.Operations {
		op := &h.Operations[i]
		if offset, ok := h.OffsetOf(op); ok && op.F == histories.Read {
			l.ends = append(l.ends, highWaterMark{op.Completed, offset})
		}
	}
	if l.ends == nil {
		return nil
	}
	l.ends = keepRisingMarks(l.ends)
	l.changes = make([][]highWaterMark, len(h.Keys))
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Write && op.Outcome == histories.Happened {
			l.changes[op.Key] = append(l.changes[op.Key], highWaterMark{op.Completed, op.Version})
		}
	}
	for key := range l.changes {
		l.changes[key] = keepRisingMarks(l.changes[key])
	}
	return l
}

// keepRisingMarks sorts marks by position, and returns the ones that are higher than all before them.
func keepRisingMarks(all []highWaterMark) (rising []highWaterMark) {
	slices.SortFunc(all, func(a, b highWaterMark) int { return cmp.Compare(a.position, b.position) })
	for _, p := range all {
		if len(rising) == 0 || p.number > rising[len(rising)-1].number {
			rising = append(rising, p)
		}
	}
	return rising
}

// marksBefore returns the marks up to and including a position.
func marksBefore(all []highWaterMark, position int32) []highWaterMark {
	return all[:sort.Search(len(all), func(i int) bool { return all[i].position > position })]
}

// RecordsBehind returns a lower bound on how many records the node of a read lacked when the read was
// sent. ok is false if the read reports no offset, or if l is nil.
func (l *LogLag) RecordsBehind(read *histories.Operation) (records int64, ok bool) {
	if l == nil || read.F != histories.Read {
		return 0, false
	}
	offset, ok := l.h.OffsetOf(read)
	if !ok {
		return 0, false
	}
	if read.Version != histories.UnknownVersion {
		changes := marksBefore(l.changes[read.Key], read.Invoked)
		applied := sort.Search(len(changes), func(i int) bool { return changes[i].number > read.Version })
		records = int64(len(changes) - applied)
	}
	if ends := marksBefore(l.ends, read.Invoked); len(ends) > 0 {
		records = max(records, ends[len(ends)-1].number-offset)
	}
	return records, true
}
