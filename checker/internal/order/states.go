package order

import (
	"context"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has the states of one register and their order, on which all other checks of this package build. The builder's
// resolveKey finds them.

// State is one value that a register had, in order. State 0 of a key is its initial
// value.
type State struct {
	Value   histories.Datum
	Version int64 // UnknownVersion if the system gave none
	// Op is the write that made it, as an index into History.Operations, or noOp for the
	// initial value, and for values that were read but not written by any client.
	Op int32
}

// noState is the state of an operation that has none: it failed, or is unknown and was
// never seen, or its result is not informative.
const noState int32 = -1

// keyOrder is one register as the order checks see it: its states in the order in which they
// were written, and what each operation wrote or saw.
type keyOrder struct {
	key    int32
	states []State
	// known holds, for each state, the operation whose completion proves that this state
	// or a later one was reached: the first acknowledged write or completed read of a
	// state that is not older. noOp if none completed.
	known []int32
	// hasVersions is set if some operation returned a version.
	hasVersions bool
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
	before *keyOrder
	// noOpWrites are the writes that changed nothing, and were acknowledged with a version which another write of
	// that value made. See no_op_writes.go.
	noOpWrites map[int32]bool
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

// keyOrderBuilder builds the orders of the keys of a view.
type keyOrderBuilder struct {
	v    *View
	spec *model.Spec
	// seen holds the state that each operation wrote or saw, by index into
	// History.Operations; different keys write to different elements. It is noState for
	// operations outside the view.
	seen []int32
	// final is the position after which reads must not be stale, or histories.Open.
	final int32
	// skipsAmbiguous leaves out what a read or a compare-and-set found, if several writes explain it. The order of a key
	// then proves only violations.
	skipsAmbiguous bool
	// ctx ends the searches.
	ctx context.Context
}

func newKeyOrderBuilder(v *View, s *model.Spec) *keyOrderBuilder {
	r := &keyOrderBuilder{ctx: context.Background(), v: v, spec: s, final: histories.Open, seen: make([]int32, len(v.History.Operations))}
	for i := range r.seen {
		r.seen[i] = noState
	}
	return r
}

// resolveKey finds the states of a key and their order, and notes in r.seen which state each operation wrote or saw. It goes
// by versions if the system gave enough of them (by_version.go). Otherwise it goes by real time, compare-and-sets and reads
// (relation.go).
func (r *keyOrderBuilder) resolveKey(key int32) *keyOrder {
	hasVersions := r.hasVersions(key)
	if !hasVersions || !r.versionsGiveOrder(key) {
		reg := &keyOrder{key: key, hasVersions: hasVersions}
		r.byRelation(reg)
		if reg.Undecided == "" {
			r.findKnown(reg)
		}
		return reg
	}
	reg := r.byVersion(key, r.findRedundantCAS(key))
	// Retries show only in a finished order. They must not count as the makers of states, so the order is built again.
	if noOpWrites := r.findRetries(reg); len(noOpWrites) > 0 {
		maps.Copy(noOpWrites, reg.noOpWrites)
		r.forgetStates(key)
		reg = r.byVersion(key, noOpWrites)
	}
	return reg
}

// Writes reports whether an operation that did not fail changes a register: a write, a compare-and-set or a
// delete.
func Writes(op *histories.Operation) bool {
	// Batch is the last function with a constant. Each history numbers the others itself, and of those a register has only delete.
	isDelete := op.F > histories.Batch
	isChange := op.F == histories.Write || op.F == histories.CAS || isDelete
	return isChange && op.Outcome != histories.Failed
}

// WroteOrSaw returns the value that an operation wrote or saw.
func WroteOrSaw(op *histories.Operation) histories.Datum {
	if op.F == histories.Read {
		return op.Result
	}
	return model.Written(op)
}

// isSeen reports whether an operation is a read with an informative result.
func (r *keyOrderBuilder) isSeen(op *histories.Operation) bool {
	return op.F == histories.Read && !model.SkipsRead(r.spec, op, model.ActRead)
}

// leavesSomethingOpen reports whether the order of the states, or the place of an operation in it, is not certain.
func (reg *keyOrder) leavesSomethingOpen() bool {
	return reg.Undecided != "" || reg.unplaced != "" || reg.doubt != ""
}

// isExact reports whether versions give the one order that the states can have, and
// the place of every operation in it.
func (reg *keyOrder) isExact(m *model.Model) bool {
	if reg.relation != nil || reg.leavesSomethingOpen() {
		return false
	}
	for s := 1; s < len(reg.states) && m.CountsVersions; s++ {
		before := reg.states[s-1].Version
		if before != histories.UnknownVersion && reg.states[s].Version != before+1 {
			return false // what made the versions between?
		}
	}
	return true
}

func (reg *keyOrder) addFlaw(kind verdicts.Kind, why string, ops ...int32) {
	reg.Flaws = append(reg.Flaws, Flaw{Kind: kind, Why: why, Ops: ops, Key: reg.key, Observer: noObserver})
}

// findKnown fills known in one pass over the operations and one over the states, from
// newest to oldest.
func (r *keyOrderBuilder) findKnown(reg *keyOrder) {
	ops := r.v.History.Operations
	reg.known = slices.Repeat([]int32{noOp}, len(reg.states))
	sooner := func(s int32, i int32) {
		if old := reg.known[s]; ops[i].Outcome == histories.Happened && (old == noOp || ops[i].Completed < ops[old].Completed) {
			reg.known[s] = i
		}
	}
	for _, i := range r.v.Keys[reg.key] {
		if s := r.seen[i]; s != noState {
			sooner(s, i)
		}
	}
	for s := len(reg.known) - 2; s >= 0; s-- {
		if next := reg.known[s+1]; next != noOp {
			sooner(int32(s), next)
		}
	}
}

// knownBefore reports whether state s or a later one was certainly reached before a
// position of the history.
func (reg *keyOrder) knownBefore(h *histories.History, s int32, position int32) bool {
	if int(s) >= len(reg.known) || reg.known[s] == noOp {
		return false
	}
	return h.Operations[reg.known[s]].Completed < position
}
