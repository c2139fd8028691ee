package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// The files evidence*.go bound the end of each tenure. Each pass notes one kind of evidence, whatever the other
// kinds say.

// noteWords notes until when a node said that it had the role.
func (a *Account) noteWords(n *node) {
	for _, t := range n.tenures {
		for _, word := range t.words {
			proof := a.speaksOf(t, word)
			if proof == fact {
				t.vouchedUntil = word.At.Position
			}
			if word.Kind == histories.ClaimReport || (word.Dated && word.At.Latest != histories.UnknownTime) {
				t.gaveUp.noteNotYet(bound{a.earliest(word.At), proof, Claimed})
			} else if proof == fact && len(t.words) == 1 { // after a claim, the recorder is known to poll
				t.undatedResignation = &word.At
			}
		}
	}
}

// speaksOf proves that a claim or a resignation is about a tenure, and not about a later one.
func (a *Account) speaksOf(t *tenure, word histories.RoleReport) Assumptions {
	hasEpoch := word.Epoch != histories.Version{}
	switch {
	case t.term == nil:
		// A claim shows the role in any case. A resignation does not show since when a node without a term had it.
		return provenIf(word.Kind == histories.ClaimReport, fact)
	case hasEpoch && word.Epoch == t.term.Epoch:
		return fact
	case t.resigned() == endOfTime && t.next != nil && t.next.term.earliest.before(a.earliest(word.At)):
		return unproven // a node may claim the role before its election is recorded
	case word.Kind == histories.ClaimReport && !word.Repeated:
		return fact // the event "claims" speaks of the last recorded term by definition
	case t.isReplaced() && t.node.hasGap(t.term.ReplacedBy.Began.Position, word.At.Position):
		return unproven // the word may be about a term that is missing
	case word.Repeated && !hasEpoch:
		return allTakeovers // a second "leads" might also report a new election
	}
	return fact
}

// noteDeaths notes each kill. A leader that is back before it is replaced may go on as it was, so such a kill says
// nothing.
func (a *Account) noteDeaths() {
	kills := map[string][]*recorded.Fault{}
	for i := range a.faults {
		if f := &a.faults[i]; f.Kills() && f.Acted() {
			for _, name := range f.Targets {
				kills[name] = append(kills[name], f)
			}
		}
	}
	for _, n := range a.nodes {
		for _, f := range kills[n.name] {
			if t := lastOf(recordedBy(n.terms, f.Start)); t != nil && f != t.Fault && f.Stop <= t.nextOfKey.recordedAt() {
				continue
			}
			n.noteFollowing(a.instant(min(feltAt(f), healingFrom(f)), f.DeadFrom()), returnsFollowing)
			if t := n.tenureAt(f.DeadFrom()); t != nil && t.killed == nil {
				t.killed = f
			}
		}
	}
}
