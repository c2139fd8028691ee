package checker

import (
	"context"

	"github.com/stalemate-io/stalemate/histories"
)

// Hints are warnings about how a history was recorded or read: what to check first before
// trusting a verdict.

// otherQueue suggests what to try for a queue that is not linearizable when its kind was
// not given: it may keep no order, or else its messages can be checked for loss and
// duplicates.
func otherQueue(ctx context.Context, h *histories.History, d *descriptor, o Options, state checkState, v *Verdict) string {
	if o.Model != (Model{}) || d.unordered == nil || v.Verdict != ClassDivergent {
		return ""
	}
	o.Model = Model{d.unordered}
	if again, err := checkOnce(ctx, h, o, state); err != nil || again.Verdict != ClassLinearizable {
		return "to see which elements were lost and which came twice, try --model message-queue"
	}
	return "only the order in which elements were dequeued is wrong; if the system does not promise the oldest first, try --model unordered-queue"
}

// overlaps reports whether two operations ran at the same time. In most histories the
// first few operations show this.
func overlaps(h *histories.History) bool {
	last := int32(-1)
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Invoked < last {
			return true
		}
		last = max(last, op.Completed)
	}
	return false
}
