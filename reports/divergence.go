package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// divergenceProofs returns a proof for each path that is divergent without breaking a promise.
func (j *Judged) divergenceProofs() (all []told) {
	for _, path := range j.Paths() {
		if p := path.Verdict; p.Verdict == checker.ClassDivergent && path.Answer != checker.Violated && len(p.Anomalies) > 0 {
			all = append(all, told{path: path.PathVerdict, anomaly: &p.Anomalies[0]})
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

// introLines returns what a report for machines begins with: the opening, the proof of the incident,
// and the proofs of divergences that no failure shows.
func (j *Judged) introLines() []string {
	v := j.Verdict
	o := j.Opening()
	parts := slices.Concat(o.lines(j.nameWithTrouble()), o.Reservations(), []string{o.More}, o.paragraphs())
	for i := range parts {
		parts[i] = inert.Line(parts[i])
	}
	p := newPrinter(TextOptions{Width: 100, named: j.Verdict})
	for _, t := range j.withIncidentFirst(j.divergenceProofs(), "") {
		p.anomaly(t.path, t.anomaly)
	}
	parts = append(parts, metadataText(v), p.String(), clean(Confirmed(v)))
	if v.Election != nil {
		parts = append(parts, ElectionTested(v.Election))
	} else if v.Tested != nil {
		parts = append(parts, Tested(v.Tested))
	}
	return withoutEmpty(parts...)
}
