package order

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// If clocks may differ, two operations of one client can seem to overlap, although their order is certain. Ordered lag
// then uses that order wherever it uses real time: an operation that succeeded comes before its client's later writes,
// and a read comes before its client's later reads at the same observer.

// clientStep is an operation as findClientOrder needs it.
type clientStep struct {
	id int32 // the number that turns use for it
	op *histories.Operation
	// mayBeOld is set for a read that need not be fresh. Any other step follows all earlier steps of its client.
	mayBeOld bool
	isKnown  bool
	observer Observer
}

// findTurns returns the pairs of steps that only their client puts in order. Other such pairs follow from these. The steps
// come in order of invocation.
func findTurns(h *histories.History, steps iter.Seq[clientStep]) (turns []recorded.Turn) {
	if !h.ClientsOverlap {
		return nil
	}
	// recent has, for each client, its last write that succeeded, and its last read at each observer.
	recent := map[int32][]clientStep{}
	for step := range steps {
		own := slices.DeleteFunc(recent[step.op.Process], func(s clientStep) bool { return s.op.Precedes(step.op) })
		replaces := func(s clientStep) bool {
			return s.mayBeOld == step.mayBeOld && (!s.mayBeOld || s.observer == step.observer)
		}
		for _, s := range own {
			if !step.mayBeOld || replaces(s) {
				turns = append(turns, recorded.Turn{Earlier: s.id, Later: step.id})
			}
		}
		if step.isKnown {
			own = append(slices.DeleteFunc(own, replaces), step)
		}
		recent[step.op.Process] = own
	}
	return turns
}

// clientOrder lists, for each step, the steps on one side of its turns.
type clientOrder [][]int32

func (o clientOrder) of(step int32) []int32 {
	if step < 0 || int(step) >= len(o) {
		return nil
	}
	return o[step]
}

// indexTurns lists the earlier and the later steps of each step. It needs no memory if there are no turns.
func indexTurns(turns []recorded.Turn) (earlier, later clientOrder) {
	if len(turns) == 0 {
		return nil, nil
	}
	earlier = make(clientOrder, turns[len(turns)-1].Later+1)
	later = make(clientOrder, len(earlier))
	for _, t := range turns {
		earlier[t.Later] = append(earlier[t.Later], t.Earlier)
		later[t.Earlier] = append(later[t.Earlier], t.Later)
	}
	return earlier, later
}

// turnsAmong returns the turns among some operations. It skips operations without a state.
func (r *resolver) turnsAmong(ops iter.Seq[int32]) []recorded.Turn {
	h := r.view.History
	return findTurns(h, func(yield func(clientStep) bool) {
		for i := range ops {
			op := &h.Operations[i]
			if r.stateOf[i] != noState && !yield(clientStep{i, op, op.F == histories.Read, op.Outcome == histories.Happened, ObserverOf(h, op)}) {
				return
			}
		}
	})
}

// followsInClient reports whether only the order of their client puts b after a.
func followsInClient(h *histories.History, a, b *histories.Operation) bool {
	if !h.ClientsOverlap || a.Process != b.Process {
		return false
	}
	// An operation that timed out may take effect after its client's next one.
	isEarlierInClient := a.Outcome == histories.Happened && a.Invoked < b.Invoked
	return isEarlierInClient && !a.Precedes(b)
}

// relateClients adds the order of each client to a relation.
func (r *resolver) relateClients(reg *registerOrder, rel *statePartialOrder) {
	for _, t := range r.turnsAmong(slices.Values(r.view.Keys[reg.key])) {
		if !r.isRead(t.Later) || r.stateOf[t.Earlier] != r.stateOf[t.Later] {
			rel.edges = append(rel.edges, edge{r.stateOf[t.Earlier], r.stateOf[t.Later], [2]int32{t.Earlier, t.Later}})
		}
	}
}

// checkClients checks that the versions of a key agree with the order of each client.
func (r *resolver) checkClients(reg *registerOrder) {
	h := r.view.History
	for _, t := range r.turnsAmong(slices.Values(r.view.Keys[reg.key])) {
		op := &h.Operations[t.Later]
		s := r.stateOf[t.Later]
		goesBack := r.stateOf[t.Earlier] > s
		switch {
		case goesBack && op.F == histories.Read:
			reg.Flaws = append(reg.Flaws, Flaw{Kind: verdicts.KindRegress, Ops: []int32{t.Earlier, t.Later}, Key: reg.key, Observer: ObserverOf(h, op)})
		case goesBack && isVersionedWrite(op):
			reg.addFlaw(verdicts.KindConflict, "a write got a lower version than an earlier operation of its client", t.Earlier, t.Later)
		case goesBack, r.stateOf[t.Earlier] == s && reg.states[s].Op == t.Later:
			reg.doubt = "which write made a version is not decided" + OnKey(h, reg.key) // another may have the same value
		}
	}
}

// keepsClientOrder reports whether some operations are in an order that keeps each client's own order.
func (r *resolver) keepsClientOrder(sequence []int32) bool {
	h := r.view.History
	if !h.ClientsOverlap {
		return true
	}
	// These have the latest operation so far. Operations are numbered in order of invocation.
	lastWrite := map[int32]int32{}
	lastRead := map[[2]int64]int32{} // by client and observer
	for _, i := range sequence {
		op := &h.Operations[i]
		reader := [2]int64{int64(op.Process), int64(ObserverOf(h, op))}
		switch {
		case op.Outcome == histories.Happened && i < lastWrite[op.Process], op.F == histories.Read && i < lastRead[reader]:
			return false
		case op.F == histories.Read:
			lastRead[reader] = i
		default:
			lastWrite[op.Process] = max(lastWrite[op.Process], i)
		}
	}
	return true
}

// hasRepeatedValue reports whether a write is not the only source of its value. The state that it has may then be that
// of another write, since only real time was used to assign them.
func (r *resolver) hasRepeatedValue(write int32) bool {
	ops := r.view.History.Operations
	key := ops[write].Key
	value := model.Written(&ops[write])
	isOtherSource := func(i int32) bool { return i != write && Writes(&ops[i]) && model.Written(&ops[i]) == value }
	return value == r.spec.Start(key) || slices.ContainsFunc(r.view.Keys[key], isOtherSource)
}
