package order

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks that each compare-and-set which made a state found the value that it expected. A state is one of the
// successive values of a register, and its maker is the write that led to it (see by_version.go). The versions say which
// state came before. Each example begins with "write 1, version 3":
//
//	cas from 1 to 9, version 4                              correct
//	cas from 2 to 9, version 4                              a conflict: the register had 1
//	write 2, outcome unknown; cas from 2 to 9, version 4    a conflict: no version is left for the write of 2
//	write 2, outcome unknown; cas from 2 to 9, version 5    undecided: the write of 2 may have made version 4

// checkCompareAndSets looks for each compare-and-set that expected another value than that of the state before its own.
// It records a conflict in reg.Flaws, or notes in reg.doubt that the case is undecided. placeMakers must have run, since
// r.stateOf tells which writes have a state.
func (r *resolver) checkCompareAndSets(reg *registerOrder) {
	ops := r.view.History.Operations
	var unversioned map[histories.Datum][]int32 // found on demand
	for s := 1; s < len(reg.states); s++ {
		maker := reg.states[s].Op
		before := &reg.states[s-1]
		expectedOtherValue := maker != noOp && ops[maker].F == histories.CAS && ops[maker].Argument != before.Value
		// Except for the initial one, a state without a maker has a flaw or a doubt already, so nothing is concluded from it.
		followsStateWithoutMaker := before.Op == noOp && s > 1
		if !expectedOtherValue || followsStateWithoutMaker {
			continue
		}
		if unversioned == nil {
			unversioned = r.unversionedWrites(reg.key)
		}
		r.recordUnexpectedValue(reg, int32(s), unversioned[ops[maker].Argument])
	}
}

// recordUnexpectedValue records the compare-and-set that made state s, although the state before did not have the expected
// value. writesOfExpected are the writes of that value which returned no version. If one of them has no state, and a
// version may be left for it between the two states, the result is only a doubt.
func (r *resolver) recordUnexpectedValue(reg *registerOrder, s int32, writesOfExpected []int32) {
	ops := r.view.History.Operations
	cas := reg.states[s].Op
	lastUnplaced := noOp
	var placed []int32
	for _, write := range writesOfExpected {
		if r.stateOf[write] == noState {
			lastUnplaced = write
		} else {
			placed = append(placed, write)
		}
	}
	versionBefore := reg.states[s-1].Version
	areVersionsAdjacent := versionBefore != histories.UnknownVersion && versionBefore+1 == reg.states[s].Version
	if lastUnplaced != noOp && !areVersionsAdjacent {
		reg.doubt = fmt.Sprintf("whether a write of unknown outcome happened is not decided: event %d wrote the value that the compare-and-set of event %d expected, and no version shows it%s",
			ops[lastUnplaced].Invoked, ops[cas].Invoked, OnKey(r.view.History, reg.key))
		return
	}
	// The proof includes the placed writes. They wrote the expected value, but made other states than the one before s.
	proof := slices.Concat(placed, r.proofOfVersion(reg, s-1), []int32{cas})
	reg.addFlaw(verdicts.KindConflict, "the compare-and-set succeeded on another value than the one it expected", proof...)
}
