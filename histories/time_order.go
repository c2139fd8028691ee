package histories

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// TimeContradiction says how the times of a history contradict the order of its events, or returns "".
// That happens if the files of several clients were joined one after the other.
//
// Clients that race for a shared file cause small inversions, which do not count. They never cause an
// operation that ended before one began that stands wholly before it. Nor do they make overlapping
// operations all look sequential.
func (h *History) TimeContradiction() string {
	if !slices.ContainsFunc(h.Notes, func(n Note) bool { return n.Code == CodeTimeBackwards }) {
		return ""
	}
	completedAt := make([]*Operation, h.Events)
	var lastStarted, lastEnded *Operation // of those that ended: the last to begin, and the last to end
	var reversed, overlap string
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
