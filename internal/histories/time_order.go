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
//   - In the file, operation A ends before B begins. By the timestamps, B ended before A began.
//   - In the file, no operations overlap. By the timestamps, two of different clients do.
func (h *History) TimeContradiction() string {
	if !slices.ContainsFunc(h.Notes, func(n Note) bool { return n.Code == CodeTimeBackwards }) {
		return "" // the timestamps never decrease
	}
	// An operation's Invoked and Completed are positions in the file. Call and Return are its times.
	completedAt := make([]*Operation, h.Events)
	// Among the operations that completed before op in the file, lastStarted has the latest start
	// time, and lastEnded completed last in the file.
	var lastStarted, lastEnded *Operation
	var reversed, overlap string // the first example of each contradiction
	sequential := true           // no operations overlap in the file
	position := int32(0)
	for i := range h.Operations {
		op := &h.Operations[i]
		for ; position < op.Invoked; position++ {
			ended := completedAt[position]
			if ended == nil {
				continue
			}
			lastEnded = ended
			if lastStarted == nil || ended.Call > lastStarted.Call {
				lastStarted = ended
			}
		}
		if op.Call == UnknownTime || op.Return == UnknownTime {
			continue
		}
		if op.Completed != Open {
			completedAt[op.Completed] = op
			isLast := i+1 == len(h.Operations)
			sequential = sequential && (isLast || op.Precedes(&h.Operations[i+1]))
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
