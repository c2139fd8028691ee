package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has the states of one register and their order, on which all other checks of this package build. resolver.go
// finds them.

// State is one value that a register had, in order. State 0 of a key is its initial
// value.
type State struct {
	Value   histories.Datum
	Version int64 // UnknownVersion if the system gave none
	// Op is the state's maker: the write that led to it, as an index into History.Operations. It is noOp (no
	// operation) for the initial value, for a value that no client wrote, and if the maker is not decided.
	Op int32
}

// noState is the state of an operation that has none: it failed, or is unknown and was
// never seen, or its result is not informative.
const noState int32 = -1

// registerOrder is one register as the order checks see it: its states in the order in which they
// were written, and what each operation wrote or saw.
type registerOrder struct {
	key    int32
	states []State
	// known holds, for each state, the operation whose completion proves that this state
	// or a later one was reached: the first acknowledged write or completed read of a
	// state that is not older. noOp if none completed.
	known []int32
	// hasVersions is set if some operation returned a version.
	hasVersions bool

	// The next three say what is not certain, and are empty if all is.

	// Undecided explains why the order of the states is not known; empty if it is.
	// Otherwise states is in no particular order and known is nil.
	Undecided string
	// doubt explains why, although the order is known, it is not certain that every
	// operation fits it; empty if it is.
	doubt string
	// unplaced names a read that may have seen any of several states, although their
	// order is known; empty if there is none. Such a read constrains nothing, so
	// violations by other operations remain certain.
	unplaced string

	// chosen is set if the order is one of several possible ones: a checker may use it to
	// show that something holds, never that it is broken.
	chosen bool
	// before is the result of the rules alone, if a search had to decide whether there is
	// an order. The order that it found only guesses which write each read saw, so
	// staleness and session guarantees use what was known before.
	before *registerOrder
	// redundantWrites are the writes that changed nothing, and were acknowledged with the version that
	// the register already had. See redundant_writes.go.
	redundantWrites map[int32]bool
	// Flaws are the violations that no order could explain, found while building the
	// order.
	Flaws []Flaw
	// stuck proves that every order leaves a final read stale; see final.go.
	stuck *Stuck
	// values is set if versions do not give the order.
	values *keyValues
	// relation is what is known of the order if versions do not give it; nil if they do.
	relation *statePartialOrder

	// stale and sessions are the results for staleness and the session guarantees on this
	// key; see measureStaleness and sessions for all keys.
	stale    []StaleRead
	sessions keySessions
}

// Flaw is a violation of one order on one key, not yet described in words: the operations
// that prove it.
type Flaw struct {
	Kind verdicts.Kind
	Ops  []int32
	Key  int32
	// Observer is the one that saw states go backwards, for regress; else noObserver. If Observers
	// returns several, it is only one of them.
	Observer Observer
	Why      string
	// Steps is set if the proof is a cycle.
	Steps []Step
	// Leap, if not nil, replaces Why.
	Leap *Leap
	// Searched is set if a search found that Ops have no order. They may be many.
	Searched bool
	// foundIn is the result that knows the states of Ops, if it is another than the one that lists the flaw.
	foundIn *Result
}

// leavesSomethingOpen reports whether the order of the states, or the place of an operation in it, is not certain.
func (reg *registerOrder) leavesSomethingOpen() bool {
	return reg.Undecided != "" || reg.unplaced != "" || reg.doubt != ""
}

// isExact reports whether versions give the one order that the states can have, and
// the place of every operation in it.
func (reg *registerOrder) isExact(m *model.Model) bool {
	if reg.relation != nil || reg.leavesSomethingOpen() {
		return false
	}
	for s := 1; s < len(reg.states) && m.CountsVersions; s++ {
		before := reg.states[s-1].Version
		if before != histories.UnknownVersion && reg.states[s].Version != before+1 {
			return false // the versions in between have no state
		}
	}
	return true
}

func (reg *registerOrder) addFlaw(kind verdicts.Kind, why string, ops ...int32) {
	reg.Flaws = append(reg.Flaws, Flaw{Kind: kind, Why: why, Ops: ops, Key: reg.key, Observer: noObserver})
}

// knownBefore reports whether state s or a later one was certainly reached before a
// position of the history.
func (reg *registerOrder) knownBefore(h *histories.History, s int32, position int32) bool {
	if int(s) >= len(reg.known) || reg.known[s] == noOp {
		return false
	}
	return h.Operations[reg.known[s]].Completed < position
}
