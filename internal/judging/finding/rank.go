package finding

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// worseFirst compares findings for a stable sort, so that a report can lead with the first one. The worse Kind comes
// first. Within a kind, episodes (periods of wrong reads) come before anomalies (proofs of a few operations). Episodes
// compare as equal, and so keep the order in which the checker has ranked them. Among anomalies, the more specific comes
// first, and then the more serious.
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

// vagueness returns 0 if a finding's proof names a specific defect, and 1 if it is of a general kind. That puts a kind
// such as "a failed transaction was read" before the fork that follows from it.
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
