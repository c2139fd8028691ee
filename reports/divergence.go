package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/inert"
)

// PassesDivergent reports whether a verdict passes although nodes contradicted each other,
// because nothing was required that forbids it. Reports do not show that as a plain pass.
func PassesDivergent(v *checker.Verdict) bool {
	return v.Answer() == checker.Holds && v.Decided().Verdict == checker.ClassDivergent
}

// divergences returns a proof for each path that is divergent without breaking a promise.
func divergences(v *checker.Verdict) (all []told) {
	for _, path := range Paths(v) {
		if p := path.Verdict; p.Verdict == checker.ClassDivergent && p.Kept != checker.Violated && len(p.Anomalies) > 0 {
			all = append(all, told{path: path, anomaly: &p.Anomalies[0]})
		}
	}
	return all
}

// Confirmed says on which paths porcupine confirmed that the reads are not linearizable. It is
// empty if it did so on none.
func Confirmed(v *checker.Verdict) string {
	var names []string
	for _, path := range Paths(v) {
		if path.Verdict.ConfirmedBy != "" {
			names = append(names, PathName(path, ""))
		}
	}
	if len(names) == 0 {
		return ""
	}
	if len(Paths(v)) == 1 && names[0] == "all" { // the reads have no path
		names = nil
	}
	where := " on path "
	if len(names) > 1 {
		where = " on paths "
	}
	return "violations" + prefixed(where, strings.Join(names, ", ")) + " confirmed by porcupine"
}

// lead returns what a report for pipelines begins with: the worst episode, and the proofs of
// divergences that no failure shows.
func lead(v *checker.Verdict) []string {
	p := newPrinter(TextOptions{Width: 100})
	for _, t := range divergences(v) {
		p.anomaly(t.path, t.anomaly)
	}
	parts := []string{inert.Line(worstEpisode(v, "")), clean(outageSentence(v)), Untested(v), p.String(), clean(Confirmed(v))}
	if v.Tested != nil {
		parts = append(parts, Tested(v.Tested))
	}
	return slices.DeleteFunc(parts, func(s string) bool { return s == "" })
}
