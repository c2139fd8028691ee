package hints

import (
	"context"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Result is what the hints need to know about the verdict of a check.
type Result struct {
	Class verdicts.Class
	// Kept is the answer for the promised level.
	Kept, Linearizable verdicts.Answer
	Engine             verdicts.Engine
	// HasPhantomValue is set if a read returned a value that no client wrote.
	HasPhantomValue bool
}

// Guesser makes the hints for one verdict. It guesses other options, and checks the history again. If
// the verdict gets better, it returns a hint that names the flag to try, and otherwise "". The verdict itself
// never changes, because only the user knows which options are right.
type Guesser struct {
	History *histories.History
	Model   *catalog.Descriptor
	// Options and state belong to the check that gave the verdict.
	Options prepare.Options
	State   prepare.State
	Result  Result
	// Recheck checks the history again with another model or other initial values.
	Recheck func(context.Context, prepare.Options) (Result, error)
}

// OtherQueue suggests what to try for a queue that is not linearizable when its kind was
// not given: it may keep no order, or else its messages can be checked for loss and
// duplicates.
func (f *Guesser) OtherQueue(ctx context.Context) string {
	o := f.Options
	if o.Model != (catalog.Model{}) || f.Model.Unordered == nil || f.Result.Class != verdicts.ClassDivergent {
		return ""
	}
	o.Model = f.Model.Unordered.AsModel()
	if again, err := f.Recheck(ctx, o); err != nil || again.Class != verdicts.ClassLinearizable {
		return "to see which elements were lost and which came twice, try --model message-queue"
	}
	return "only the order in which elements were dequeued is wrong; if the system does not promise the oldest first, try --model unordered-queue"
}

// Overlaps reports whether two operations ran at the same time. In most histories the
// first few operations show this.
func Overlaps(h *histories.History) bool {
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
