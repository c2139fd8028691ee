package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// If clocks may differ, two operations of one client can seem to overlap, although their order is certain. Ordered lag
// then uses that order wherever it uses real time: an operation that succeeded comes before its client's later writes,
// and a read comes before its client's later reads at the same observer.

// clientOrder lists, for some operations, the earlier ones of their client that real time does not put before them.
// The others follow from these. It is nil if real time shows the order of every client.
type clientOrder map[int32][]int32

// clientStep is an operation as findClientOrder needs it.
type clientStep struct {
	id              int32 // the number under which clientOrder lists it
	op              *histories.Operation
	isRead, isKnown bool
	observer        Observer
}

// findClientOrder returns the order among some steps, which come in order of invocation.
func findClientOrder(h *histories.History, steps func(yield func(clientStep) bool)) clientOrder {
	if !h.ClientsOverlap {
		return nil
	}
	earlier := clientOrder{}
	// recent has, for each client, its last write that succeeded, and its last read at each observer.
	recent := map[int32][]clientStep{}
	for step := range steps {
		own := slices.DeleteFunc(recent[step.op.Process], func(s clientStep) bool { return s.op.Precedes(step.op) })
		replaces := func(s clientStep) bool { return s.isRead == step.isRead && (!s.isRead || s.observer == step.observer) }
		for _, s := range own {
			if !step.isRead || replaces(s) {
				earlier[step.id] = append(earlier[step.id], s.id)
			}
		}
		if step.isKnown {
			own = append(slices.DeleteFunc(own, replaces), step)
		}
		recent[step.op.Process] = own
	}
	return earlier
}

// reversed lists the later operations instead.
func (o clientOrder) reversed() clientOrder {
	later := clientOrder{}
	for _, i := range sortedKeys(o) {
		for _, earlier := range o[i] {
			later[earlier] = append(later[earlier], i)
		}
	}
	return later
}

// clientOrderOf returns the order among the operations that have a state.
func (r *keyOrderBuilder) clientOrderOf(ops func(yield func(int32) bool)) clientOrder {
	h := r.v.History
	return findClientOrder(h, func(yield func(clientStep) bool) {
		for i := range ops {
			op := &h.Operations[i]
			if r.seen[i] != noState && !yield(clientStep{i, op, op.F == histories.Read, op.Outcome == histories.Happened, ObserverOf(h, op)}) {
				return
			}
		}
	})
}

// followsInClient reports whether only the order of their client puts b after a.
func followsInClient(h *histories.History, a, b *histories.Operation) bool {
	return h.ClientsOverlap && a.Process == b.Process && a.Outcome == histories.Happened && a.Invoked < b.Invoked && !a.Precedes(b)
}

// relateClients adds the order of each client to a relation.
func (r *keyOrderBuilder) relateClients(reg *keyOrder, rel *statePartialOrder) {
	order := r.clientOrderOf(slices.Values(r.v.Keys[reg.key]))
	for _, i := range sortedKeys(order) {
		for _, earlier := range order[i] {
			if !r.isRead(i) || r.seen[earlier] != r.seen[i] {
				rel.edges = append(rel.edges, edge{r.seen[earlier], r.seen[i], [2]int32{earlier, i}})
			}
		}
	}
}

// checkClients checks that the versions of a key agree with the order of each client.
func (r *keyOrderBuilder) checkClients(reg *keyOrder) {
	h := r.v.History
	order := r.clientOrderOf(slices.Values(r.v.Keys[reg.key]))
	for _, i := range sortedKeys(order) {
		op := &h.Operations[i]
		for _, earlier := range order[i] {
			goesBack := r.seen[earlier] > r.seen[i]
			switch {
			case goesBack && op.F == histories.Read:
				reg.Flaws = append(reg.Flaws, Flaw{Kind: kindRegress, Ops: []int32{earlier, i}, Key: reg.key, Observer: ObserverOf(h, op)})
			case goesBack && isVersionedWrite(op):
				reg.addFlaw(kindConflict, "a write got a lower version than an earlier operation of its client", earlier, i)
			case goesBack, r.seen[earlier] == r.seen[i] && reg.states[r.seen[i]].Op == i:
				reg.doubt = "which write made a version is not decided" + OnKey(h, reg.key) // another may have the same value
			}
		}
	}
}

// keepsClientOrder reports whether some operations are in an order that agrees with that of each client.
func (r *keyOrderBuilder) keepsClientOrder(sequence []int32) bool {
	h := r.v.History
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
func (r *keyOrderBuilder) hasRepeatedValue(write int32) bool {
	ops := r.v.History.Operations
	key := ops[write].Key
	value := model.Written(&ops[write])
	isOtherSource := func(i int32) bool { return i != write && Writes(&ops[i]) && model.Written(&ops[i]) == value }
	return value == r.spec.Start(key) || slices.ContainsFunc(r.v.Keys[key], isOtherSource)
}
