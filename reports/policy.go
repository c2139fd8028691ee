package reports

import (
	"io"

	"github.com/stalemate-io/stalemate/policy"
)

// Policy writes the result of a history for each request of a policy: a row for each,
// with the excuse of those that may be violated.
func Policy(w io.Writer, r *policy.Ruling, o TextOptions) error {
	p := newPrinter(o)
	p.WriteString("\npolicy " + clean(r.Policy) + ": " + p.mark(r.Answer) + "\n")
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
		t.Row(requestName(f.Path, f.Asked), from(f), word, found)
	}
	if p.Color {
		t.Color = wordColor
	}
	p.WriteString(t.String())
	for _, said := range [][]string{unique(excuses), r.Notes} {
		for _, s := range said {
			p.wrap("  ", 4, s)
		}
	}
	_, err := io.WriteString(w, p.String())
	return err
}
