package leaders

import (
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds the events "leads" that may not be real takeovers. A leader that was cut off and replaced may go on
// saying that it leads, and the program that records the history may mistake that for a new election. The Blamer, which
// decides whether a deposed leader served an operation, does not rely on such an event to show that a node was
// replaced, or that it was the rightful leader.

// findOldClaims says for each term, by Term.index, whether its event "leads" may be no takeover at all,
// but a deposed leader's claim to its old term:
//
//	n1 leads
//	n2 leads
//	n1 leads    either n1 has replaced n2, or n1 has never heard of n2
func (f *contradictionFinder) findOldClaims(p prover) []bool {
	mayBeOldClaim := make([]bool, len(f.terms.all))
	for _, old := range f.terms.replaced() {
		mayBeOldClaim[old.ReplacedBy.index] = f.mayBeOldClaim(p, old.ReplacedBy, mayBeOldClaim[old.index])
	}
	return mayBeOldClaim
}

// mayBeOldClaim decides findOldClaims for one term t that replaces another. In the example above, t
// begins with the third event. Each of these shows that n1 has really replaced n2:
//
//   - The second and the third event both have epochs.
//   - n1 had given up the role of its first term.
//   - The third event has the field "earliest", and that time is after the second event.
//   - n2 had resigned, or had been hit by a fault.
//
// The last two assume that n2 really led. So they do not count if the second event may itself be an old
// claim (previousMayBeOldClaim).
func (f *contradictionFinder) mayBeOldClaim(p prover, t *Term, previousMayBeOldClaim bool) bool {
	// A tenure is an unbroken time in which a node takes itself for the leader. In the example, earlierTenure
	// began with the first event, and old is the term of n2.
	earlierTenure := f.ends.tenures.at(t.node, t.Began.Position-1)
	old := t.previous
	hasEpochs := t.Epoch != histories.Version{} && old.Epoch != histories.Version{}
	if !earlierTenure.isReplaced() || hasEpochs {
		return false
	}
	switch {
	case p.accepts(p.proveDone(&f.ends.of(earlierTenure).gaveUp, f.latest(t.Began))):
		return false
	case previousMayBeOldClaim:
		return true
	}
	isDatedLater := t.isDated && t.Began.Earliest > old.Began.Latest
	oldHadResigned := old.Resigned != nil && old.Resigned.Position < t.Began.Position
	oldHadFault := old.LostToFault() && old.Fault.Start > old.Began.Position
	return !isDatedLater && !oldHadResigned && !oldHadFault
}
