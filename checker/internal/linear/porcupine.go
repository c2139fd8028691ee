package linear

import (
	"context"
	"math"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// The reference engine: porcupine's Wing-Gong-Lowe search over the same machines. It
// shares nothing with the other engines except the models, which makes it a valuable
// second opinion.
//
// porcupine answers "illegal" for malformed histories, panics if states cannot be
// compared, leaves its goroutine running when it times out, and has no limit on memory.
// So compile validates histories first; states are plain words; and the search runs
// inside our call and is ended by a guard in its step function: once the guard has
// tripped no further step is accepted, the search backtracks over what it holds, returns,
// and its answer is discarded.

// porcupineKey searches one key.
func porcupineKey(ctx context.Context, p *model.Program, b *searchBudget) keyResult {
	history := make([]porcupine.Operation, len(p.Calls))
	for i := range p.Calls {
		c := &p.Calls[i]
		history[i] = porcupine.Operation{
			Input: c, Call: int64(c.Invoked), Return: int64(c.Completed),
		}
		if c.Completed == histories.Open {
			history[i].Return = math.MaxInt64
		}
	}
	g := memoryGuard{ctx: ctx, budget: b, machine: p.Machine, entry: int64(len(history)/7 + 128)}
	ok := porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return p.Machine.Start() },
		Step: func(state, input, _ any) (bool, any) {
			if !g.mayContinue() {
				return false, state
			}
			next, ok := p.Machine.Step(state.(uint64), input.(*model.Call))
			return ok, next
		},
		Equal: func(a, b any) bool { return g.countMemoHit(a.(uint64) == b.(uint64)) },
		Hash:  func(state any) uint64 { g.accepted++; return model.Mix(state.(uint64)) },
	}, history)
	if g.tripped != "" {
		return keyResult{answer: Undecided, reason: g.tripped}
	}
	if ok {
		return keyResult{answer: Holds}
	}
	return keyResult{answer: Violated}
}

// memoryGuard counts the memory that porcupine uses and ends its search.
type memoryGuard struct {
	ctx      context.Context
	budget   *searchBudget
	machine  model.Machine
	entry    int64 // bytes of one configuration in porcupine's memo
	accepted int64 // configurations looked up in the memo: each hashes once
	known    int64 // accepted configurations that were found there; the others were added
	tripped  string
}

// countMemoHit counts the memo's hits: it compares states only if the rest of a configuration is
// already equal.
func (g *memoryGuard) countMemoHit(equal bool) bool {
	if equal {
		g.known++
	}
	return equal
}

// mayContinue reports whether the search may continue.
func (g *memoryGuard) mayContinue() bool {
	if g.tripped != "" {
		return false
	}
	g.budget.taken++
	if g.budget.taken%256 == 0 {
		g.tripped = g.budget.reasonToStop(g.ctx, (g.accepted-g.known)*g.entry+g.machine.Bytes())
	}
	return g.tripped == ""
}
