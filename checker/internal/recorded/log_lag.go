package recorded

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/histories"
)

// LogLag says by how many records of a metadata log the answers of a history were behind. The log itself is not in the
// history, so each number is the larger of two lower bounds:
//
//	c1 answers from offset 60
//	b2 answers from offset 55       at least 5 records behind
//	the leader of t-0 changes twice
//	b3 names the old leader of t-0  at least 2 records behind, even from offset 60
type LogLag struct {
	h *histories.History
	// ends has each answer that showed a higher offset than all before it. changes has the same for the versions that
	// were written to each key.
	ends    []highWaterMark
	changes [][]highWaterMark
}

// highWaterMark is a number that was known from a position on.
type highWaterMark struct {
	position int32
	number   int64
}

// NewLogLag returns nil if no answer has an offset.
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

func keepRisingMarks(all []highWaterMark) (rising []highWaterMark) {
	slices.SortFunc(all, func(a, b highWaterMark) int { return cmp.Compare(a.position, b.position) })
	for _, p := range all {
		if len(rising) == 0 || p.number > rising[len(rising)-1].number {
			rising = append(rising, p)
		}
	}
	return rising
}

func marksBefore(all []highWaterMark, position int32) []highWaterMark {
	return all[:sort.Search(len(all), func(i int) bool { return all[i].position > position })]
}

// RecordsBehind returns how many records a read lacked at least, when it was sent. l may be nil.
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
