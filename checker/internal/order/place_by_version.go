package order

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A state is one of the successive values of a register, and its maker is the write that led to it. This file places
// operations: it notes in resolver.stateOf which state each of them wrote or saw. An operation gets the state that has
// its version, and a conflict is recorded if it does not fit that state. A read without a version is placed by its value.
// See byVersion for the steps before and after.

// placeOperations places the reads, and the writes that returned a version. Every version that these operations returned
// must have its state in reg.states.
func (r *resolver) placeOperations(reg *registerOrder) {
	state := 0            // the state that was found last, which is the hint for the next search
	var index *valueIndex // built on demand, since most histories have no read without a version
	for i, op := range r.view.onKey(reg.key) {
		switch {
		case isVersionedWrite(op):
			state, _ = reg.stateWithVersion(op.Version, state)
			r.placeWrite(reg, i, int32(state))
		case !r.isInformativeRead(op):
			// There is nothing to go by. A write without a version is left to placeMakers.
		case op.Version == histories.UnknownVersion:
			if index == nil {
				index = &valueIndex{states: r.stateOfEachValue(reg), displaced: r.displacedWrites(reg)}
			}
			r.placeReadByValue(reg, i, index)
		default:
			// Every version that was read has a state by now. So if the search fails and returns 0, the version
			// is that of the initial state.
			state, _ = reg.stateWithVersion(op.Version, state)
			r.stateOf[i] = int32(state)
			if st := &reg.states[state]; st.Value != op.Result {
				r.recordWrongValue(reg, st.Op, i)
			}
		}
	}
}

// placeMakers places the maker of each state. After placeOperations, that adds the makers which returned no version.
func (r *resolver) placeMakers(reg *registerOrder) {
	for s := range reg.states {
		if maker := reg.states[s].Op; maker != noOp {
			r.stateOf[maker] = int32(s)
		}
	}
}

// placeWrite gives a write the state that has its version. Several writes of one value may share a version, since
// a store may skip a write that changes nothing. But these are conflicts:
//
//	write 1, version 3; write 2, version 3                    the values differ
//	cas from 0 to 1, version 3; cas from 0 to 1, version 3    each was a change, and needs its own version
func (r *resolver) placeWrite(reg *registerOrder, write, state int32) {
	ops := r.view.History.Operations
	r.stateOf[write] = state
	maker := reg.states[state].Op
	hasOtherValue := model.Written(&ops[write]) != reg.states[state].Value
	needsOwnVersion := maker != write && isChangingCAS(r.view.History, write)
	if !hasOtherValue && !needsOwnVersion {
		return
	}
	why := "two writes were acknowledged with one " + words.Version(r.view.History.MessageKeys[ops[write].Key])
	if maker == noOp || !isVersionedWrite(&ops[maker]) {
		// "write 1, outcome unknown; read 1, version 3; cas from 2 to 2, version 3"
		why = "the write was acknowledged with a version that a read shows to be taken"
	}
	reg.addFlaw(verdicts.KindConflict, why, append(r.proofOfVersion(reg, state), write)...)
}

// recordWrongValue records a read whose value is not that of the state with its version. maker made that state, and may
// be noOp. The proof has the read, and the maker or else the first operation that returned the version.
func (r *resolver) recordWrongValue(reg *registerOrder, maker, read int32) {
	ops := r.view.History.Operations
	if maker != noOp && isVersionedWrite(&ops[maker]) {
		// "write 1, version 3; read 2, version 3"
		reg.addFlaw(verdicts.KindConflict, "the read returned the version of the write, but another value", maker, read)
		return
	}
	first := r.firstWithVersion(reg.key, ops[read].Version)
	if ops[first].F != histories.Read {
		// "write 1, outcome unknown; cas from 1 to 1, version 3; read 2, version 3"
		reg.addFlaw(verdicts.KindConflict, "one version has two values", first, read)
		return
	}
	// "write 1, outcome unknown; read 1, version 3; read 2, version 3"
	reg.addFlaw(verdicts.KindConflict, "two reads tell one version and two values", first, read)
}

// valueIndex says where a read without a version may have got its value.
type valueIndex struct {
	states    map[histories.Datum]int32 // see stateOfEachValue
	displaced map[histories.Datum]int32 // see displacedWrites
}

// placeReadByValue places a read that returned no version, if only one state can have had its value.
func (r *resolver) placeReadByValue(reg *registerOrder, read int32, index *valueIndex) {
	ops := r.view.History.Operations
	op := &ops[read]
	state, isKnownValue := index.states[op.Result]
	write, isDisplaced := index.displaced[op.Result]
	maySeeDisplacedWrite := isDisplaced && !op.Precedes(&ops[write])
	switch {
	case !isKnownValue && isDisplaced:
		// "write 1, version 3; write 2, version 3; read 2": placeWrite records the conflict between the writes, and
		// the read is not to blame.
	case !isKnownValue:
		// "write 1, version 3; read 7": nobody wrote the value.
		reg.addFlaw(verdicts.KindPhantom, "", read)
	case state != noState && !maySeeDisplacedWrite:
		r.stateOf[read] = state
	case reg.unplaced == "":
		// "write 1, version 3; write 1, version 4; read 1": the read may have seen either write, so it keeps noState.
		// Only the first such read is named to the user.
		reg.unplaced = fmt.Sprintf("a read tells no version (event %d), and what it returned may have been written more than once%s", op.Invoked, OnKey(r.view.History, reg.key))
	}
}

// stateOfEachValue returns the state that has each value. It has noState for an ambiguous value: several states have it,
// or a write without a version wrote it and is not the maker of any state.
func (r *resolver) stateOfEachValue(reg *registerOrder) map[histories.Datum]int32 {
	states := make(map[histories.Datum]int32, len(reg.states))
	isMaker := make(map[int32]bool)
	for s := range reg.states {
		st := &reg.states[s]
		isMaker[st.Op] = true
		if _, isRepeated := states[st.Value]; isRepeated {
			states[st.Value] = noState
		} else {
			states[st.Value] = int32(s)
		}
	}
	for value, writes := range r.unversionedWrites(reg.key) {
		for _, write := range writes {
			if !isMaker[write] {
				states[value] = noState
			}
		}
	}
	return states
}

// displacedWrites returns the first displaced write of each value. A write is displaced if the state with its version
// has another value, like the second write in "write 1, version 3; write 2, version 3". A read of 2 is then no phantom,
// and need not have seen an older write of 2.
func (r *resolver) displacedWrites(reg *registerOrder) map[histories.Datum]int32 {
	writes := make(map[histories.Datum]int32)
	s := 0
	for i, op := range r.view.onKey(reg.key) {
		if !isVersionedWrite(op) {
			continue
		}
		s, _ = reg.stateWithVersion(op.Version, s)
		if _, hasEarlier := writes[model.Written(op)]; !hasEarlier && reg.states[s].Value != model.Written(op) {
			writes[model.Written(op)] = i
		}
	}
	return writes
}

// firstWithVersion returns the first operation that returned a version, or noOp.
func (r *resolver) firstWithVersion(key int32, version int64) int32 {
	for _, i := range r.view.Keys[key] {
		if op := &r.view.History.Operations[i]; op.Outcome == histories.Happened && op.Version == version {
			return i
		}
	}
	return noOp
}

// proofOfVersion returns the operations that show that state s has its version. These are the state's maker, if it has
// one, and the first operation that returned the version, unless the maker returned it. The result is empty for an initial
// state without a version.
func (r *resolver) proofOfVersion(reg *registerOrder, s int32) []int32 {
	st := &reg.states[s]
	var proof []int32
	if st.Op != noOp {
		proof = append(proof, st.Op)
	}
	makerReturnedVersion := st.Op != noOp && isVersionedWrite(&r.view.History.Operations[st.Op])
	if st.Version != histories.UnknownVersion && !makerReturnedVersion {
		if i := r.firstWithVersion(reg.key, st.Version); i != noOp {
			proof = append(proof, i)
		}
	}
	return proof
}
