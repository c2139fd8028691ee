package policy

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A run against Kafka ends by comparing all copies of the cluster's metadata, and stores the result
// in Verdict.Metadata. This file checks that result. A lasting difference is a divergence.

// checkMetadataAgrees checks that the copies agree. The answer is undecided if the comparison was
// incomplete.
func checkMetadataAgrees(v *verdicts.Verdict) (verdicts.Answer, string) {
	switch m := v.Metadata; {
	case m == nil:
		return verdicts.Undecided, "no metadata was compared"
	case m.Differs():
		return verdicts.Violated, m.Finding()
	case m.HasGaps():
		return verdicts.Undecided, strings.Join(m.Gaps, "; ")
	default:
		return verdicts.Holds, "no lasting difference in the metadata (" + m.CopyNames() + ")"
	}
}

// checkNoDivergence checks the condition divergence on both the history and the metadata, and
// returns the worse answer. If both diverge, the reason names the difference in the metadata,
// because that difference still exists.
func checkNoDivergence(v *verdicts.Verdict) (verdicts.Answer, string) {
	answer, why := checkNoDivergenceInHistory(v)
	if v.Metadata == nil {
		return answer, why
	}
	switch metadataAnswer, metadataReason := checkMetadataAgrees(v); {
	case metadataAnswer == verdicts.Violated, Worse(metadataAnswer, answer):
		return metadataAnswer, metadataReason
	case answer == verdicts.Holds:
		return answer, why + ", and there is " + metadataReason
	}
	return answer, why
}

// IsBrokenByMetadata reports whether the finding is violated because of a difference in Kafka's
// metadata.
func (f *Finding) IsBrokenByMetadata() bool {
	coversMetadata := slices.Contains([]verdicts.About{verdicts.AboutDivergence, verdicts.AboutMetadata}, f.About)
	return coversMetadata && f.Answer == verdicts.Violated && f.Verdict != nil && f.Verdict.Metadata.Differs()
}
