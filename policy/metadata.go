package policy

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// A run of Kafka ends with a comparison of all metadata. A difference there breaks the condition divergence. Some faults
// require agreement by themselves.

// asksOfFaults returns what the faults of a run require, unless it is part of what was asked anyway.
func asksOfFaults(v *checker.Verdict, asked []ask) []ask {
	if !v.Metadata.IsRequired() || has(asked, checker.AboutDivergence) {
		return nil
	}
	return []ask{{about: checker.AboutMetadata, from: "the fault " + v.Metadata.RequiredBy}}
}

func metadataAgrees(v *checker.Verdict) (checker.Answer, string) {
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

// nothingDiverges checks the history and the metadata. If both diverge, it names the difference in the metadata, since
// that is still there.
func nothingDiverges(v *checker.Verdict) (checker.Answer, string) {
	answer, why := noDivergence(v)
	if v.Metadata == nil {
		return answer, why
	}
	switch ofMetadata, whyOfMetadata := metadataAgrees(v); {
	case ofMetadata == checker.Violated, Worse(ofMetadata, answer):
		return ofMetadata, whyOfMetadata
	case answer == checker.Holds:
		return answer, why + ", and there is " + whyOfMetadata
	}
	return answer, why
}

// IsBrokenByMetadata reports whether a difference in Kafka's metadata is why a requirement is broken.
func (f *Finding) IsBrokenByMetadata() bool {
	isAboutIt := slices.Contains([]checker.About{checker.AboutDivergence, checker.AboutMetadata}, f.About)
	return isAboutIt && f.Answer == checker.Violated && f.Verdict != nil && f.Verdict.Metadata.Differs()
}
