package order

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A read may return a version with which no write was acknowledged, usually because the write timed out. This file adds
// a state (one of the successive values of the register) for each such version, and finds its maker: the write that led
// to it. A phantom is a read of a value that nobody wrote. Each example has the initial value 0:
//
//	read 0, version 1                              the initial state gets version 1
//	write 5, outcome unknown; read 5, version 2    a new state, made by the write
//	read 5, version 2                              a new state without a maker, and a phantom
//	write 5, version 2; read 5, version 3          a new state without a maker, and a conflict

// addStatesOfReadVersions gives a state to each version that was read and has none yet. It is also where the initial state
// gets its version.
func (r *resolver) addStatesOfReadVersions(reg *registerOrder) {
	readers := r.readersOfVersionsWithoutState(reg)
	if len(readers) == 0 {
		return
	}
	versions := sortedKeys(readers)
	oldest := versions[0]
	precedesAllWrites := len(reg.states) == 1 || oldest < reg.states[1].Version
	hasInitialValue := r.view.History.Operations[readers[oldest]].Result == reg.states[0].Value
	if precedesAllWrites && hasInitialValue {
		reg.states[0].Version = oldest
		versions = versions[1:]
	}
	if missing := r.statesOfReadVersions(reg, versions, readers); len(missing) > 0 {
		reg.states = sortAndDeduplicate(r.view.History, append(reg.states, missing...))
	}
}

// readersOfVersionsWithoutState returns the versions that were read but have no state, each with its reader. The reader is
// the first read of the version, or a redundant compare-and-set. That is one from a value to the same value, which changed
// nothing, and so only shows the version's value as a read does (see redundant_writes.go).
func (r *resolver) readersOfVersionsWithoutState(reg *registerOrder) map[int64]int32 {
	ops := r.view.History.Operations
	readers := make(map[int64]int32)
	hint := 0
	for _, i := range r.view.Keys[reg.key] {
		op := &ops[i]
		isRedundantCAS := model.IsCASToSameValue(op) && reg.redundantWrites[i]
		isReader := r.isInformativeRead(op) || isRedundantCAS
		if !isReader || op.Version == histories.UnknownVersion {
			continue
		}
		if state, hasState := reg.stateWithVersion(op.Version, hint); hasState {
			hint = state
			continue
		}
		first, hasReader := readers[op.Version]
		// Unlike a read, the compare-and-set can stand in as the maker if no write is left for the version.
		hasReadOfSameValue := hasReader && ops[first].F == histories.Read && ops[first].Result == op.Result
		isBetterReader := isRedundantCAS && hasReadOfSameValue
		if !hasReader || isBetterReader {
			readers[op.Version] = i
		}
	}
	return readers
}

// statesOfReadVersions returns a state for each of some ascending versions, with the value that its reader saw. The maker
// is a write of that value which returned no version.
//
// If there are several such writes, the one invoked first gets the oldest version. It is the least restricted by real time,
// so if any assignment is right, this one is. But a compare-and-set is also restricted by what it expected. If one is among
// them, the states of that value get no maker, so that a wrong guess cannot lead to a flaw.
func (r *resolver) statesOfReadVersions(reg *registerOrder, versions []int64, readers map[int64]int32) []State {
	ops := r.view.History.Operations
	var found []State
	unassigned := r.unversionedWrites(reg.key)
	isMakerUndecided := make(map[histories.Datum]bool)
	for _, version := range versions {
		reader := readers[version]
		value := ops[reader].Result
		candidates := unassigned[value]
		if len(candidates) > 1 && r.includesCAS(candidates) {
			isMakerUndecided[value] = true
		}
		maker := noOp
		switch {
		case len(candidates) > 0 && isMakerUndecided[value]:
			reg.doubt = "which of several operations of unknown outcome wrote a value is not decided, and a compare-and-set is among them" + OnKey(r.view.History, reg.key)
			unassigned[value] = candidates[1:] // one of them is used up, whichever it is
		case len(candidates) > 0:
			maker = candidates[0]
			unassigned[value] = candidates[1:]
		case ops[reader].F == histories.CAS:
			// Nothing else can have made the version. checkCompareAndSets then tests what the compare-and-set expected.
			maker = reader
		default:
			r.recordUnwrittenVersion(reg, found, readers, reader)
		}
		found = append(found, State{Value: value, Version: version, Op: maker})
	}
	return found
}

// recordUnwrittenVersion records a read of a version for which no write is left. It is a phantom if the register never had
// the value. Otherwise it is a conflict, and the proof shows that each source of the value belongs to another version.
// found has the states that statesOfReadVersions has made so far.
func (r *resolver) recordUnwrittenVersion(reg *registerOrder, found []State, readers map[int64]int32, read int32) {
	ops := r.view.History.Operations
	value := ops[read].Result
	var proof []int32
	for _, i := range r.view.Keys[reg.key] {
		if Writes(&ops[i]) && model.Written(&ops[i]) == value {
			proof = append(proof, i)
		}
	}
	if value == reg.states[0].Value {
		proof = append(proof, withOldestVersion(reg, readers))
	}
	if len(proof) == 0 {
		reg.addFlaw(verdicts.KindPhantom, "", read)
		return
	}
	for _, s := range found {
		if s.Value == value {
			proof = append(proof, readers[s.Version])
		}
	}
	reg.addFlaw(verdicts.KindConflict, "no write of the value can have the version that the last of these reads tells", append(proof, read)...)
}

// withOldestVersion returns the write or reader that returned the oldest version. A proof uses it to show that a later
// version is not that of the initial state, even if it has the initial value.
func withOldestVersion(reg *registerOrder, readers map[int64]int32) int32 {
	oldest := slices.Min(slices.Collect(maps.Keys(readers)))
	if len(reg.states) > 1 && reg.states[1].Version < oldest {
		return reg.states[1].Op
	}
	return readers[oldest]
}

func (r *resolver) includesCAS(ops []int32) bool {
	return slices.ContainsFunc(ops, func(i int32) bool { return r.view.History.Operations[i].F == histories.CAS })
}

// unversionedWrites returns the writes of each value that returned no version, in order of invocation. These are the
// writes of unknown outcome, and those that were acknowledged without a version.
func (r *resolver) unversionedWrites(key int32) map[histories.Datum][]int32 {
	writes := make(map[histories.Datum][]int32)
	for _, i := range r.view.Keys[key] {
		op := &r.view.History.Operations[i]
		if Writes(op) && !isVersionedWrite(op) {
			writes[model.Written(op)] = append(writes[model.Written(op)], i)
		}
	}
	return writes
}
