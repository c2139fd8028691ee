package histories

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// TimeContradiction describes how the timestamps of a history contradict the order of its events,
// or returns "" if they do not. Checks rely on the order of events, which is wrong if, for example,
// the files of several clients were concatenated.
//
// Small inversions are normal when clients race to append to a shared file, and are ignored. Such
// races cannot cause either of the two contradictions that count:
//
//   - Operation a ends before b begins in the file, but by the timestamps b ended before a began.
//   - No operations overlap in the file, but by the timestamps two of different clients do.
func (h *History) TimeContradiction() string {
	if !slices.ContainsFunc(h.Notes, func(n Note) bool { return n.Code == CodeTimeBackwards }) {
		return ""
	}
	completedAt := make([]*Operation, h.Events)
	// Among the operations that completed before op in the file, lastStarted has the latest start
	// time, and lastEnded completed last in the file.
	var lastStarted, lastEnded *Operation
	var reversed, overlap string // the first example of each contradiction
	sequential := true
	position := int32(0)
	for i := range h.Operations {
		op := &h.Operations[i]
		for ; position < op.Invoked; position++ {
			lastEnded = cmp.Or(completedAt[position], lastEnded)
			if completedAt[position] != nil && (lastStarted == nil || completedAt[position].Call > lastStarted.Call) {
				lastStarted = completedAt[position]
			}
		}
		if op.Call == UnknownTime || op.Return == UnknownTime {
			continue
		}
		if op.Completed != Open {
			completedAt[op.Completed] = op
			sequential = sequential && (i+1 == len(h.Operations) || op.Precedes(&h.Operations[i+1]))
		}
		if reversed == "" && lastStarted != nil && op.Return < lastStarted.Call {
			reversed = fmt.Sprintf("the operation at event %d ended %v before the one at event %d began", op.Invoked, time.Duration(lastStarted.Call-op.Return), lastStarted.Invoked)
		}
		if overlap == "" && lastEnded != nil && op.Call < lastEnded.Return && op.Process != lastEnded.Process {
			overlap = fmt.Sprintf("no operations overlap in the file, but by time those at events %d and %d do", lastEnded.Invoked, op.Invoked)
		}
	}
	if !sequential {
		return reversed
	}
	return cmp.Or(reversed, overlap)
}
