package policy

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// A run against Kafka ends by comparing all copies of the cluster's metadata, and stores the result
// in Verdict.Metadata. This file checks that result. A lasting difference is a divergence.

// checkMetadataAgrees checks that the copies agree. The answer is undecided if the comparison was
// incomplete.
func checkMetadataAgrees(v *checker.Verdict) (checker.Answer, string) {
	switch m := v.Metadata; {
	case m == nil:
		return checker.Undecided, "no metadata was compared"
	case m.Differs():
		return checker.Violated, m.Finding()
	case m.HasGaps():
		return checker.Undecided, strings.Join(m.Gaps, "; ")
	default:
		return checker.Holds, "no lasting difference in the metadata (" + m.CopyNames() + ")"
	}
}

// checkNoDivergence checks the condition divergence on both the history and the metadata, and
// returns the worse answer. If both diverge, the reason names the difference in the metadata,
// because that difference still exists.
func checkNoDivergence(v *checker.Verdict) (checker.Answer, string) {
	answer, why := checkNoDivergenceInHistory(v)
	if v.Metadata == nil {
		return answer, why
	}
	switch metadataAnswer, metadataReason := checkMetadataAgrees(v); {
	case metadataAnswer == checker.Violated, Worse(metadataAnswer, answer):
		return metadataAnswer, metadataReason
	case answer == checker.Holds:
		return answer, why + ", and there is " + metadataReason
	}
	return answer, why
}

// IsBrokenByMetadata reports whether the finding is violated because of a difference in Kafka's
// metadata.
func (f *Finding) IsBrokenByMetadata() bool {
	coversMetadata := slices.Contains([]checker.About{checker.AboutDivergence, checker.AboutMetadata}, f.About)
	return coversMetadata && f.Answer == checker.Violated && f.Verdict != nil && f.Verdict.Metadata.Differs()
}
