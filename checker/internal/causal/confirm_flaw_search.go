package causal

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file confirms that a few operations on registers are not sequentially consistent, by trying all their orders.
// confirmFlaw falls back on it if the cheaper test in confirm_flaw_patterns.go finds no contradiction.

// maxProofStates is the number of states after which the search for an order of a proof gives up.
const maxProofStates = 1 << 16

// hasOrder reports whether some order of a proof's operations keeps the order of each client, and explains what they
// read. It returns false if it gives up after maxProofStates, so a flaw that is too costly to check is accepted.
func (p *proof) hasOrder() bool {
	s := proofSearch{hasRevisions: p.h.Revisions, registers: map[int32]register{}, tried: map[string]bool{}}
	var ops []histories.Operation
	for _, i := range p.ops {
		op := p.h.Operations[i]
		s.registers[op.Key] = register{value: p.spec.Start(op.Key), newest: -1}
		// A read whose write is missing from the proof fits no order, which would confirm the flaw for a wrong reason.
		// So drop such a read, and turn such a compare-and-set into a plain write of its new value.
		if p.mayReadOutside(i) {
			if op.F == histories.Read {
				continue
			}
			if op.F == histories.CAS {
				op.F = histories.Write
				op.Argument = op.Result
			}
		}
		ops = append(ops, op)
	}
	return s.canComplete(ops, noVersion)
}

// mayReadOutside reports whether an operation may have read a write that is not in the proof.
func (p *proof) mayReadOutside(op int32) bool {
	isOutside := func(source int32) bool { return source != none && !slices.Contains(p.ops, source) }
	return slices.ContainsFunc(p.own, func(a access) bool {
		return a.op == op && !a.isWrite && slices.ContainsFunc(p.possibleWriters(a), isOutside)
	})
}

// proofSearch is a depth-first search for a sequential order.
type proofSearch struct {
	hasRevisions bool               // versions count the writes of all keys together
	registers    map[int32]register // by key: the state after the operations that are placed
	tried        map[string]bool    // the states of the search that were visited
}

// canComplete reports whether the operations that are left can follow the placed operations. revision comes from the
// last placed write that has a revision. Operations of unknown outcome may be left out.
func (s *proofSearch) canComplete(left []histories.Operation, revision int64) bool {
	state := fmt.Sprint(s.registers, revision)
	for _, op := range left {
		state += fmt.Sprint(" ", op.Invoked)
	}
	if s.tried[state] || len(s.tried) == maxProofStates {
		return false
	}
	s.tried[state] = true
	for n, op := range left {
		before := s.registers[op.Key]
		after, isPossible := before.stateAfter(&op)
		nextRevision := revision
		if s.hasRevisions && op.F != histories.Read && op.Version != noVersion {
			nextRevision = op.Version
		}
		waitsForOwnClient := slices.ContainsFunc(left[:n], func(other histories.Operation) bool {
			return other.Process == op.Process && other.Outcome == histories.Happened
		})
		s.registers[op.Key] = after
		mayComeNext := isPossible && !waitsForOwnClient && nextRevision >= revision
		if mayComeNext && s.canComplete(slices.Delete(slices.Clone(left), n, n+1), nextRevision) {
			return true
		}
		s.registers[op.Key] = before
	}
	// No next operation leads to an order. The order so far is still complete if no acknowledged operation is left.
	return !slices.ContainsFunc(left, func(op histories.Operation) bool { return op.Outcome == histories.Happened })
}
