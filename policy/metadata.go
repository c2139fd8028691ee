package policy

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// A run of Kafka ends with a comparison of all metadata. A difference there breaks the condition divergence. Some faults
// require agreement by themselves.

// faultRequirements returns what the faults of a run require, unless it is part of what was asked anyway.
func faultRequirements(v *checker.Verdict, existing []requirement) []requirement {
	if !v.Metadata.IsRequired() || hasRequirement(existing, checker.AboutDivergence) {
		return nil
	}
	return []requirement{{about: checker.AboutMetadata, source: "the fault " + v.Metadata.RequiredBy}}
}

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

// checkNoDivergence checks the history and the metadata. If both diverge, it names the difference in the metadata, since
// that is still there.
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

// IsBrokenByMetadata reports whether a difference in Kafka's metadata is why a requirement is broken.
func (f *Finding) IsBrokenByMetadata() bool {
	isAboutIt := slices.Contains([]checker.About{checker.AboutDivergence, checker.AboutMetadata}, f.About)
	return isAboutIt && f.Answer == checker.Violated && f.Verdict != nil && f.Verdict.Metadata.Differs()
}
