package causal

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Level is a consistency level. A larger one implies the smaller ones.
type Level int

// The levels.
const (
	None       Level = iota
	ReadAtomic       // only for transactions
	Causal
	Convergent
	Sequential
)

// Stop returns why a check has to stop, or "" while it may go on. held is how many bytes it has collected.
type Stop func(held int64) string

// Result says which levels a history keeps, up to the one that was asked for.
type Result struct {
	// Held is the strongest level that is known to hold.
	Held Level
	// Flaw breaks the weakest level that is known to be broken. It may be nil.
	Flaw *Flaw
	// Undecided says why the level that was asked for is neither.
	Undecided string
	// IsBug is set if that reason is an internal error.
	IsBug bool
}

// CheckTransactions decides ReadAtomic or the causal levels, for transactions that are read atomic apart from their sessions.
func CheckTransactions(h *histories.History, spec *model.Spec, level Level, stop Stop) (r Result) {
	d := joinTransactions(h, spec.InitialOfSteps)
	if level == ReadAtomic {
		r = checkReadAtomic(d, stop)
	} else {
		r, _ = checkCausal(d, stop)
	}
	if r.Flaw != nil {
		r.Held = None
		r.Flaw.Breaks = min(level, Causal)
	}
	return r.ifConfirmed(h, spec)
}

// CheckRegisters decides a level, and the weaker ones, for reads, writes and compare-and-sets.
func CheckRegisters(v *order.View, spec *model.Spec, level Level, stop Stop) Result {
	r := joinRegisters(v, spec)
	result := r.findFlaw(level, stop, searchSteps+100*len(v.History.Operations))
	if r.stuckAt != none && (result.Flaw == nil || result.Flaw.Ops == nil) {
		if ops := r.partWithoutOrder(stop); ops != nil {
			result.Flaw = &Flaw{Breaks: Sequential, Shape: NoOrderOfAll, Ops: ops}
		}
	}
	return result.ifConfirmed(v.History, spec)
}

// ifConfirmed returns the result if independent code agrees with its flaw.
func (r Result) ifConfirmed(h *histories.History, spec *model.Spec) Result {
	hasProof := r.Flaw != nil && !r.Flaw.IsOneOfMany && r.Flaw.Ops != nil
	if !hasProof || confirmFlaw(h, spec, r.Flaw) {
		return r
	}
	return Result{Undecided: "internal error: the proof of a violation does not hold; please report this history", IsBug: true}
}

// findFlaw is CheckRegisters, except that a flaw which a search has found has no operations.
func (r *registerHistory) findFlaw(level Level, stop Stop, steps int) Result {
	r.stuckAt = none
	d, unexplained := r.buildDependencies()
	if unexplained != nil {
		return Result{Flaw: unexplained}
	}
	isAmbiguous := len(r.candidates) > 0
	needsOneOrder := level == Sequential || isAmbiguous
	if needsOneOrder && r.version != nil && r.isSequentialByVersions(d) {
		return Result{Held: Sequential}
	}
	result, passedOver := checkCausal(d, stop)
	mayHold := result.Held > None && (result.Flaw == nil || result.Flaw.Breaks > level)
	if isAmbiguous && mayHold {
		result = r.tryChoices(min(level, Convergent), stop)
	} else if isAmbiguous {
		result.Held = None
	}
	isSettled := result.Held >= level || (result.Flaw != nil && result.Flaw.Breaks <= level)
	if isSettled || stop(0) != "" {
		return result
	}
	// A sequential order settles the weaker levels too.
	g := d.withOverwrites(passedOver)
	if g.hasCycle() {
		if level == Sequential {
			result.Flaw = d.newFlaw(Sequential, NoOrderOfAll, g.shortCycle())
		}
		return result
	}
	found, isExhausted := r.searchOrder(g, steps, stop)
	switch {
	case found != nil && confirmOrder(r.view, r.spec, found):
		return Result{Held: Sequential}
	case level < Sequential:
		r.stuckAt = none
	case isExhausted:
		result.Flaw = &Flaw{Breaks: Sequential, Shape: NoOrderOfAll}
	case found != nil:
		result.Undecided = "the order that was found contradicts some versions; write each value once, and record the version of each write"
	default:
		result.Undecided = "the search for one order of all operations reached its limit; record the version of each write"
	}
	return result
}

// checkCausal decides Causal and Convergent. It also returns the order of writes that follows from the reads.
func checkCausal(d *dependencies, stop Stop) (_ Result, passedOver []edge) {
	causes := newGraph(d)
	if causes.hasCycle() {
		return Result{Flaw: causes.circularReads(Causal)}, nil
	}
	w := newWalk(d)
	if why := w.run(causes.topologicalOrder(), stop); why != "" {
		return Result{Undecided: why}, nil
	}
	if at := slices.IndexFunc(w.passedOver, d.isMissedWrite); at >= 0 {
		return Result{Flaw: causes.missedWrite(w.passedOver[at])}, nil
	}
	writes := newGraph(d, w.passedOver, d.ordered, d.acrossKeys)
	if !writes.hasCycle() && d.isOrderIncomplete {
		return Result{Held: Causal, Undecided: "some writes share a version, and others have none; record the version of each write"}, w.passedOver
	}
	if !writes.hasCycle() {
		return Result{Held: Convergent}, w.passedOver
	}
	onCycles := slices.DeleteFunc(w.passedOver, func(e edge) bool { return writes.parts.Of[e.from] != writes.parts.Of[e.to] })
	overwritten, why := causes.findOverwritten(onCycles, stop)
	if overwritten != nil {
		return Result{Flaw: causes.missedWrite(*overwritten)}, nil
	}
	result := Result{Held: Causal, Flaw: d.newFlaw(Convergent, NoOrderOfWrites, writes.shortCycle()), Undecided: why}
	if why != "" {
		result.Held = None
	}
	return result, nil
}

// isMissedWrite reports whether no order of writes lets a read pass over a write. The initial value is older than
// any write, and a list has all elements that its state has in its past.
func (d *dependencies) isMissedWrite(passedOver edge) bool {
	return passedOver.to == none || !d.isOperation(passedOver.to)
}

// findOverwritten returns a read whose source is in the past of a write that it passed over, or nil.
func (g *graph) findOverwritten(passedOver []edge, stop Stop) (found *edge, stopped string) {
	byWrite := map[int32][]edge{}
	for _, e := range passedOver {
		byWrite[e.from] = append(byWrite[e.from], e)
	}
	w := newWalk(g.dependencies)
	w.onWrite = func(op int32, past vectorClock) {
		for _, e := range byWrite[op] {
			if found == nil && past.has(w.placeOf[e.to]) {
				found = &e
			}
		}
	}
	stopped = w.run(g.topologicalOrder(), stop)
	return found, stopped
}
