package reports

import (
	"io"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/policy"
)

// Policy writes the result of a history for each request of a policy: a row for each,
// with the excuse of those that may be violated.
func Policy(w io.Writer, r *policy.Ruling, o TextOptions) error {
	p := newPrinter(o)
	p.policyHead(r.Policy, r.Answer)
	t := NewTable("required", "by", "", "found")
	t.Indent = "  "
	var excuses []string
	for i := range r.Findings {
		f := &r.Findings[i]
		word := answerWord(f.Answer)
		if f.Excused != "" {
			word = "allowed"
			excuses = append(excuses, f.Excused)
		}
		found := f.Why
		if f.Level != "" {
			found = VerdictWord(f.Verdict)
		}
		t.Row(f.Name(), from(f), word, found)
	}
	t.Color = wordColor
	p.table(t)
	for _, said := range [][]string{unique(excuses), r.Notes} {
		for _, s := range said {
			p.wrap("  ", 4, s)
		}
	}
	return p.flush(w)
}

// policyHead writes the name of a policy, and in one word whether it was kept.
func (p *printer) policyHead(name string, a checker.Answer) {
	p.WriteString("\npolicy " + clean(name) + ": ")
	p.word(answerWord(a))
	p.WriteByte('\n')
}
