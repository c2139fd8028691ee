package causal

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A Flaw is a few operations that are claimed to break a consistency level. The files confirm_flaw*.go verify that claim,
// so that a bug in the fast checks of this package is not reported as a bug of the user's system. They follow the
// definitions in the plainest way, and use nothing that the fast checks have found, except the flaw itself.
//
// A flaw is confirmed in one of three ways:
//
//   - isUnexplained: nobody wrote what a read returned, or another operation contradicts its version.
//   - hasBadPattern, in confirm_flaw_patterns.go: the order that the level demands has a cycle, or a read missed a write
//     in its past, which is the operations that it causally depends on.
//   - hasOrder, in confirm_flaw_search.go, only for the sequential level: no order of the operations fits.
//
// All three see operations as reads and writes of single keys, which confirm_flaw_accesses.go provides.

// A proof is the operations of a flaw, with what the whole history says about their keys.
type proof struct {
	h              *histories.History
	spec           *model.Spec
	ofTransactions bool
	ops            []int32 // indexes into h.Operations, in the order of the history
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

// isUnexplained reports whether nobody wrote what a read returned, or another operation contradicts its version. Versions
// are compared only if the read has exactly one possible source: a single write, or the initial value.
func (p *proof) isUnexplained(read access) bool {
	sources := p.possibleWriters(read)
	if len(sources) != 1 {
		return len(sources) == 0
	}
	readsInitialValue := sources[0] == none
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
		return readsInitialValue && (isOlder || sharesVersion)
	}
	return slices.ContainsFunc(p.own, contradicts)
}
