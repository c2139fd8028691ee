package linear

import (
	"context"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// searchBudget limits the searches on one key. Steps and memory are the same on every machine,
// so that the verdict is too; the clock matters only for the time limit, which is in the
// context.
type searchBudget struct {
	memory int64 // bytes
	steps  int64 // for all searches together; 0 means no limit
	taken  int64 // steps so far
	full   bool  // a search needed more memory
	// stepCost, if it is set, divides the steps that the search for a brief earns. See model.Model.StepCost.
	stepCost int64
}

// The limits of the searches on one key.
const (
	// The windowed search may take this many steps, plus some for each call, since a long
	// history needs them even if nothing goes wrong. Two million take about a second.
	windowedSteps     = 50_000_000
	windowedCallSteps = 500
	// porcupineSteps limits porcupine; if it was requested by name, only the time limit
	// applies.
	porcupineSteps = 100_000_000
	// witnessSteps limits the reduction of a witness, and separately its confirmation.
	// About a second is enough for nearly all.
	witnessSteps = 2_000_000
)

// reasonToStop returns the reason to stop, or "" while a search that uses this many bytes may
// continue. A quarter of the memory is left for garbage and for tables while they grow.
func (b *searchBudget) reasonToStop(ctx context.Context, held int64) string {
	if held > b.memory-b.memory/4 {
		b.full = true
		return fmt.Sprintf("the search needs more than its %d MB of memory", b.memory>>20)
	}
	if b.noStepsLeft() {
		return fmt.Sprintf("the search gave up after %d million steps", b.steps/1e6)
	}
	if err := ctx.Err(); err != nil {
		return whyContextEnded(err)
	}
	return ""
}

// wasExceeded reports whether a search needed more than its budget.
func (b *searchBudget) wasExceeded() bool { return b.full || b.noStepsLeft() }

// noStepsLeft reports whether no steps are left.
func (b *searchBudget) noStepsLeft() bool { return b.steps > 0 && b.taken > b.steps }

// whyContextEnded explains why a context ended.
func whyContextEnded(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "the search ran out of time"
	}
	return "the search was cancelled"
}

// keyResult is the answer of one engine for one key.
type keyResult struct {
	answer Answer
	reason string // why Undecided
	engine verdicts.Engine
	// fails holds the operations in which a violation was found. They are a violation
	// without the rest of the history; see witness.go. kind names it if the engine knows.
	fails []model.Call
	kind  string
	// failedAt is the completion that the windowed search could not get past in any way.
	failedAt int32
	// starved is set if the search needs more steps or memory than it was given.
	starved bool
	// hasTooManyPending is set if more calls were pending at once than the windowed search has
	// slots for.
	hasTooManyPending bool
}
