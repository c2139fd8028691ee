package causal

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file checks a flaw again. It follows the definitions in the plainest way, and uses nothing that
// the other files have found, except the operations that it is given.
//
// A flaw is confirmed in one of three ways:
//
//   - isUnexplained: nobody wrote what a read returned, or another operation contradicts its version.
//   - hasBadPattern, in confirm_flaw_patterns.go: the order that the level demands has a cycle, or a read missed a write
//     in its past.
//   - hasOrder, in confirm_flaw_search.go, only for the sequential level: no order of the operations fits.
//
// All three see operations as reads and writes of single keys, which confirm_flaw_accesses.go provides.

// A proof is the operations of a flaw, with what the whole history says about their keys.
type proof struct {
	h              *histories.History
	spec           *model.Spec
	ofTransactions bool
	ops            []int32
	// own has the accesses made by ops. all has those accesses to the same keys, in the whole history, that tell
	// something about the order of writes: writes, reads with a version, and reads of lists.
	own, all []access
}

// confirmFlaw reports whether the operations of a flaw break its level by themselves. A flaw with very many
// operations is accepted without a check.
func confirmFlaw(h *histories.History, spec *model.Spec, f *Flaw) bool {
	const maxOperations = 300
	if len(f.Ops) > maxOperations {
		return true
	}
	p := newProof(h, spec, f.Ops)
	if f.Shape == UnexplainedRead {
		return slices.ContainsFunc(p.own, func(a access) bool { return a.op == f.Read && !a.isWrite && p.isUnexplained(a) })
	}
	return p.hasBadPattern(f.Breaks) || (f.Breaks == Sequential && !p.hasOrder())
}

// newProof collects the accesses of some operations, and what the history says about their keys.
func newProof(h *histories.History, spec *model.Spec, ops []int32) *proof {
	p := &proof{h: h, spec: spec, ofTransactions: len(h.Data.StepKeys()) > 0, ops: ops}
	keys := map[int32]bool{}
	for _, i := range ops {
		accessesOf(h, i, func(a access) {
			p.own = append(p.own, a)
			keys[a.key] = true
		})
	}
	for i := range int32(len(h.Operations)) {
		accessesOf(h, i, func(a access) {
			tellsOrderOfWrites := a.isWrite || a.version != noVersion || a.isList
			if keys[a.key] && tellsOrderOfWrites {
				p.all = append(p.all, a)
			}
		})
	}
	return p
}

// isUnexplained reports whether nobody wrote what a read returned, or another operation contradicts its version.
func (p *proof) isUnexplained(read access) bool {
	sources := p.possibleWriters(read)
	contradicts := func(a access) bool {
		if a.key != read.key || a.version == noVersion || read.version == noVersion {
			return false
		}
		// Two reads of one write must agree on its version.
		if !a.isWrite && slices.Equal(p.possibleWriters(a), sources) {
			return a.version != read.version
		}
		// Nothing is older than the initial value, and no other value has its version.
		isOlder := a.version < read.version
		sharesVersion := a.version == read.version && a.value != read.value
		return sources[0] == none && (isOlder || sharesVersion)
	}
	return len(sources) == 0 || (len(sources) == 1 && slices.ContainsFunc(p.own, contradicts))
}
