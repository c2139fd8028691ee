package leaders

import (
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file decides whether the recorder, which is the program that wrote the history, can have missed
// a term between two recorded ones. Each term gets one of three grades:
//
//   - It is complete if no term can be missing after it. For example, its epoch is 4 and the next is 5.
//   - It seems complete if the recorder at least kept asking the nodes who leads.
//   - Otherwise its coverage is poor, and gaps_find.go accepts weaker signs of a missing term.

// minPolls is how many claims in one term show that the recorder kept asking the nodes. A claim is an
// event in which a leader says that it still leads.
const minPolls = 3

// assessCoverage decides whether a term may be missing after t. It must have been called for the term
// before t.
func (f *gapFinder) assessCoverage(t *Term) {
	// A term is dated if its event "leads" also says when the node had not taken over yet, which shows
	// that the recorder was looking before. The first leader is already in office when the recorder starts,
	// so its event cannot say that, and the second term decides in its place.
	isDatedBySecondTerm := t.previous == nil && t.next != nil && t.next.isDated
	isDated := t.isDated || isDatedBySecondTerm
	// The recorder can have seen every takeover only if it also knew all nodes.
	isWatched := f.knowsMembers && isDated
	// A recorder that polls can miss a short term. The last term is an exception if it has an epoch: any
	// later election would have raised the epoch, and the next poll would have seen that.
	isLastEpoch := t.next == nil && t.Epoch != histories.Version{}
	recorderMissesNothing := isWatched && (!f.isPolled || isLastEpoch)

	coverage := f.table.coverageOf(t)
	coverage.isComplete = recorderMissesNothing || t.epochsUntilNext() == 1
	coverage.seemsComplete = coverage.isComplete || isWatched || claimsCoverTerm(t)

	// Keep the running total of incomplete terms. The time before the first term counts like a term.
	isCompleteBefore := isWatched
	if t.previous != nil {
		previous := f.table.coverageOf(t.previous)
		coverage.incompleteBefore = previous.incompleteBefore
		isCompleteBefore = previous.isComplete
	}
	if !isCompleteBefore {
		coverage.incompleteBefore++
	}
}

// claimsCoverTerm reports whether the leader's claims suggest that the recorder would have noticed
// another term after t.
func claimsCoverTerm(t *Term) bool {
	wasPolled := len(t.claims) >= minPolls
	switch {
	case len(t.claims) == 0:
		return false
	case t.next != nil:
		return wasPolled && len(t.next.claims) >= minPolls
	}
	// This is the last term. If its node still claimed it after the last write, no write needs a
	// later leader.
	last := t.claims[len(t.claims)-1]
	// A lone claim might be about a later term of the same node, unless its epoch rules that out.
	isSameTerm := wasPolled || (t.Epoch != histories.Version{} && last.Epoch == t.Epoch)
	return isSameTerm && len(t.node.leadership.acksBetween(last.At.Position, histories.Open)) == 0
}
