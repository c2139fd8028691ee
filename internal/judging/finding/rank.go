package finding

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// worseFirst keeps the order of the episodes, which the checker has ranked, and puts them before the anomalies of the
// same kind of finding.
func worseFirst(a, b Finding) int {
	switch {
	case a.Kind != b.Kind:
		return cmp.Compare(b.Kind, a.Kind)
	case a.isRankedAsEpisode() && b.isRankedAsEpisode():
		return 0
	case a.isRankedAsEpisode():
		return -1
	case b.isRankedAsEpisode():
		return 1
	}
	return cmp.Or(cmp.Compare(vagueness(a), vagueness(b)), proofKind(a).Graver(proofKind(b)))
}

// isRankedAsEpisode reports whether a finding is ranked by its incident, and not by its proof.
func (f *Finding) isRankedAsEpisode() bool {
	if f.Incident == nil || f.IsAboutProof {
		return false
	}
	// An episode that diverges and has no story says no more than its proof does.
	return f.Kind < Divergence || f.Story() != nil
}

// vagueness puts a kind such as "a failed transaction was read" before the fork that follows from it.
func vagueness(f Finding) int {
	if isOfTransactionsOrMessages(proofKind(f)) || isCheckedOnRequest(proofKind(f)) {
		return 0
	}
	return 1
}

// proofKind returns the kind of a finding's proof. A finding without one gets the kind that says least.
func proofKind(f Finding) verdicts.Kind {
	if f.Proof == nil {
		return verdicts.KindNotLinearizable
	}
	return f.Proof.Kind
}
