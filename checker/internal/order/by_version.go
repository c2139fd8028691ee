package order

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A state is one of the successive values of a register. This file orders the states by the versions that the system gave
// them:
//
//	operation                   state
//	read 0, version 1           0: the initial value, whose version only a read can show
//	write 5, version 2          1: made by this write
//	write 6, outcome unknown    2: made by this write, as the next read shows
//	read 6, version 3           2
//
// The write that led to a state is its maker. To place an operation is to note in resolver.stateOf which
// state it wrote or saw. What fits no order, such as one version with two values, is recorded as a Flaw.
//
// byVersion lists the steps, and the files that have them. Operations are identified by their indexes into
// History.Operations, and states by their indexes into registerOrder.states.

// byVersion builds the order of a key from its versions. redundantWrites are the writes that must not
// count as makers, although they returned a version (see redundant_writes.go).
//
// A write that returned no version is placed only if a read shows its version. Without such a read, a write
// of unknown outcome may never have happened, and constrains nothing.
func (r *resolver) byVersion(key int32, redundantWrites map[int32]bool) *registerOrder {
	reg := &registerOrder{key: key, hasVersions: true, redundantWrites: redundantWrites}

	// Find the states: one for each version.
	reg.states = r.statesOfVersionedWrites(key, redundantWrites)
	r.addStatesOfReadVersions(reg) // read_versions.go

	// Give the operations their states.
	r.placeOperations(reg) // place_by_version.go
	r.placeMakers(reg)

	// These two need the states of the operations.
	r.checkCompareAndSets(reg) // cas_by_version.go
	r.findWhenStatesWereKnown(reg)
	return reg
}

// hasVersions reports whether some operation on a key returned a version.
func (r *resolver) hasVersions(key int32) bool {
	return slices.ContainsFunc(r.view.Keys[key], func(i int32) bool { return hasVersion(&r.view.History.Operations[i]) })
}

// versionsGiveOrder reports whether the version of every acknowledged write to a key is known. A write that returned no
// version can get it from a read, as in "write 5; read 5, version 2". That works only if the read must have seen this
// write: 5 is not the initial value, and no other write has that value.
func (r *resolver) versionsGiveOrder(key int32) bool {
	type uses struct {
		writes            int
		isReadWithVersion bool
	}
	// needVersion has the values of the acknowledged writes that returned no version.
	needVersion := map[histories.Datum]uses{}
	for _, op := range r.view.onKey(key) {
		if op.Outcome == histories.Happened && op.Version == histories.UnknownVersion && Writes(op) {
			needVersion[model.Written(op)] = uses{}
		}
	}
	if len(needVersion) == 0 {
		return true
	}
	if _, isInitial := needVersion[r.spec.Start(key)]; isInitial {
		return false
	}
	for _, op := range r.view.onKey(key) {
		if !Writes(op) && !r.isInformativeRead(op) {
			continue
		}
		value := WroteOrSaw(op)
		u, isNeeded := needVersion[value]
		switch {
		case !isNeeded:
			continue
		case Writes(op):
			u.writes++
		case op.Version != histories.UnknownVersion:
			u.isReadWithVersion = true
		}
		needVersion[value] = u
	}
	for _, u := range needVersion {
		if u.writes > 1 || !u.isReadWithVersion {
			return false
		}
	}
	return true
}

// isVersionedWrite reports whether an operation is a write whose version is known
// from its own answer.
func isVersionedWrite(op *histories.Operation) bool {
	return Writes(op) && hasVersion(op)
}

// hasVersion reports whether an operation succeeded and returned a version.
func hasVersion(op *histories.Operation) bool {
	return op.Outcome == histories.Happened && op.Version != histories.UnknownVersion
}

// statesOfVersionedWrites returns the initial state, which has no version yet, and then a state for each
// version that a write made and returned.
func (r *resolver) statesOfVersionedWrites(key int32, redundantWrites map[int32]bool) []State {
	states := make([]State, 1, len(r.view.Keys[key])/2+1)
	states[0] = State{Value: r.spec.Start(key), Version: histories.UnknownVersion, Op: noOp}
	for i, op := range r.view.onKey(key) {
		if isVersionedWrite(op) && !redundantWrites[i] {
			states = append(states, State{Value: model.Written(op), Version: op.Version, Op: i})
		}
	}
	return sortAndDeduplicate(r.view.History, states)
}

// sortAndDeduplicate sorts the states after the initial one by version, in place, and keeps one for each version.
//
// If several writes returned one version, it keeps the state of a compare-and-set to another value, since any
// other write may have changed nothing. If that does not decide, it keeps that of the first write. placeWrite
// later checks whether the other writes fit the state.
func sortAndDeduplicate(h *histories.History, states []State) []State {
	written := states[1:]
	order := func(a, b State) int {
		if c := cmp.Compare(a.Version, b.Version); c != 0 {
			return c
		}
		return cmp.Or(xslices.TrueFirst(isChangingCAS(h, a.Op), isChangingCAS(h, b.Op)), cmp.Compare(a.Op, b.Op))
	}
	if !slices.IsSortedFunc(written, order) {
		slices.SortFunc(written, order)
	}
	written = slices.CompactFunc(written, func(a, b State) bool { return a.Version == b.Version })
	return states[:1+len(written)]
}

// isChangingCAS reports whether an operation is a compare-and-set to another value. Each is a change, so
// no two of them can have made the same version.
func isChangingCAS(h *histories.History, i int32) bool {
	return i != noOp && h.Operations[i].F == histories.CAS && !model.IsCASToSameValue(&h.Operations[i])
}

// stateWithVersion returns the state with a version. It does not look at the initial state, and returns 0 and
// false if no other state has the version. hint is a state near which to look first, and affects only the speed.
func (reg *registerOrder) stateWithVersion(version int64, hint int) (int, bool) {
	// If versions count up by one, as they mostly do, their difference is the distance
	// between the states. Otherwise try the neighbours of the hint, and then all states.
	if i := hint + int(version-reg.states[hint].Version); i >= 1 && i < len(reg.states) && reg.states[i].Version == version {
		return i, true
	}
	for i := max(hint-1, 1); i <= hint+1 && i < len(reg.states); i++ {
		if reg.states[i].Version == version {
			return i, true
		}
	}
	at, ok := slices.BinarySearchFunc(reg.states[1:], version, func(s State, v int64) int {
		return cmp.Compare(s.Version, v)
	})
	if !ok {
		return 0, false
	}
	return at + 1, true
}
