package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Confirmed says on which paths porcupine confirmed that the reads are not linearizable. It is
// empty if it did so on none.
func Confirmed(v *verdicts.Verdict) string { return confirmedAmong(v, Paths(&v.HistoryResult)) }

// confirmedBroken is Confirmed for the paths that had to be linearizable. On other paths it would be no violation.
func (j *Judged) confirmedBroken() string {
	var broken []PathVerdict
	for _, path := range j.Paths() {
		if path.Answer == verdicts.Violated && path.Required == verdicts.Linearizable {
			broken = append(broken, path.PathVerdict)
		}
	}
	return confirmedAmong(j.Verdict, broken)
}

func confirmedAmong(v *verdicts.Verdict, paths []PathVerdict) string {
	var names []string
	for _, path := range paths {
		if path.Verdict.ConfirmedBy != "" {
			names = append(names, PathName(path, ""))
		}
	}
	if len(names) == 0 {
		return ""
	}
	if len(Paths(&v.HistoryResult)) == 1 && names[0] == "all" { // the reads have no path
		names = nil
	}
	where := " on path "
	if len(names) > 1 {
		where = " on paths "
	}
	return "violations" + prefixed(where, strings.Join(names, ", ")) + " confirmed by porcupine"
}

// introLines returns what a report for machines begins with: the opening, the proof of its finding,
// and the proofs of divergences that no failure shows.
func (j *Judged) introLines() []string {
	v := j.Verdict
	found := j.findings()
	o := j.openingOf(found)
	parts := slices.Concat([]string{o.FirstLine(), o.NextStep, o.Advice}, o.Reservations, []string{fatalText(v)})
	if len(o.story()) > 0 {
		parts = append(parts, o.Incident.Text)
	}
	parts = append(parts, o.Why, o.Assumed)
	for _, other := range o.OtherFindings {
		parts = append(parts, "Also, "+sentenceEnd(other))
	}
	parts = append(parts, j.nameWithTrouble()+": "+sentenceEnd(j.verdictText()))
	for i := range parts {
		parts[i] = inert.Line(parts[i])
	}
	p := newPrinter(TextOptions{Width: 100, named: j.Verdict})
	for _, f := range j.examples(found.Proofs) {
		if finding.ProofID(f.Proof) == finding.ProofID(found.Proof) || (f.Kind >= finding.Divergence && !j.Ruling.Breaks(f.Path, f.Proof.Kind)) {
			p.anomaly(&f)
		}
	}
	parts = append(parts, metadataText(v), p.String(), clean(Confirmed(v)))
	if v.Election != nil {
		parts = append(parts, ElectionTested(v.Election))
	} else if v.Tested != nil {
		parts = append(parts, Tested(v.Tested))
	}
	return withoutEmpty(parts...)
}
