package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Step is one step of a cycle: two operations, and why the first comes before the second. In a cycle on one key it is
// their values that come before each other, and the next step may begin with another operation of the same value.
type Step struct {
	First, Second int32
	Reason        Reason
}

// Reason is why one operation or value comes before another.
type Reason int

// The reasons.
const (
	ByTime       Reason = iota // the first was over before the second, a write, began
	ByObserver                 // one observer made both reads, one after the other
	ByVersion                  // the first has the lower version
	ByExpected                 // the second is a compare-and-set that expected the value of the first
	ByInitial                  // the first has the initial value
	ByReading                  // the second returned what the first wrote
	ByOrderOfKey               // the first has an older value, as ProofOfOrder shows
	ByClient                   // one client made the first and then the second, a write, too soon for the clocks to tell
)

// isObservedInOrder reports whether one observer made two reads one after the other.
func isObservedInOrder(h *histories.History, a, b *histories.Operation) bool {
	if a.F != histories.Read || b.F != histories.Read {
		return false
	}
	areInOrder := a.Precedes(b) || followsInClient(h, a, b)
	return areInOrder && ObserverOf(h, a) == ObserverOf(h, b)
}

// stepsAcrossKeys returns the steps of a cycle of the graph, from its earliest operation on.
func (r *resolver) stepsAcrossKeys(cycle []int32) []Step {
	h := r.view.History
	var steps []Step
	for n, i := range cycle {
		step := Step{i, cycle[(n+1)%len(cycle)], ByOrderOfKey}
		a, b := &h.Operations[i], &h.Operations[step.Second]
		switch {
		case a.Precedes(b) && b.F != histories.Read:
			step.Reason = ByTime
		case followsInClient(h, a, b) && b.F != histories.Read:
			step.Reason = ByClient
		case isObservedInOrder(h, a, b):
			step.Reason = ByObserver
		case r.stateOf[i] == r.stateOf[step.Second]:
			step.Reason = ByReading
		}
		steps = append(steps, step)
	}
	return fromEarliest(steps)
}

// stepsOnKey returns the steps of a cycle of a relation, which begins at a state.
func (r *resolver) stepsOnKey(rel *statePartialOrder, cycle []edge) []Step {
	var steps []Step
	for _, e := range cycle {
		if int(e.from) >= rel.states { // a moment passes on the step that led to it
			steps[len(steps)-1].Second = e.ops[1]
			continue
		}
		steps = append(steps, Step{e.ops[0], e.ops[1], r.reasonOf(rel, e)})
	}
	for n := range steps {
		if steps[n].Reason == ByInitial { // nobody wrote that value, so take the read that led to it
			steps[n].First = steps[(n+len(steps)-1)%len(steps)].Second
		}
	}
	return fromEarliest(steps)
}

// reasonOf returns the reason for an edge that leaves a state.
func (r *resolver) reasonOf(rel *statePartialOrder, e edge) Reason {
	if int(e.to) >= rel.states {
		return ByTime
	}
	if e.ops[0] == noOp {
		return ByInitial
	}
	h := r.view.History
	a, b := &h.Operations[e.ops[0]], &h.Operations[e.ops[1]]
	switch {
	case hasVersion(a) && hasVersion(b) && a.Version < b.Version:
		return ByVersion
	case followsInClient(h, a, b) && b.F != histories.Read:
		return ByClient
	case b.F == histories.CAS:
		return ByExpected
	case isObservedInOrder(h, a, b):
		return ByObserver
	}
	return ByTime // a final read is bound by time as a write is
}

func fromEarliest(steps []Step) []Step {
	first := 0
	for n, step := range steps {
		if step.First < steps[first].First {
			first = n
		}
	}
	return slices.Concat(steps[first:], steps[:first])
}

// Observers returns the observers whose reads are steps of a flaw. If there are several, any one of
// them may be the wrong one.
func (f *Flaw) Observers(h *histories.History) (all []Observer) {
	for _, step := range f.Steps {
		observer := ObserverOf(h, &h.Operations[step.First])
		if step.Reason == ByObserver && !slices.Contains(all, observer) {
			all = append(all, observer)
		}
	}
	return all
}
