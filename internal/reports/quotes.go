package reports

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

const quotesCaption = "what the servers logged around the worst finding"

// quoteHead says when which node logged a line, and what the line means.
func quoteHead(q checker.Quote) string {
	meaning := map[checker.QuoteKind]string{
		checker.QuoteStepDown: "gave up its role",
		checker.QuoteTakeOver: "took over",
		checker.QuoteFatal:    "logged a fatal line",
		checker.QuoteRare:     "logged a rare line",
	}
	return fmt.Sprintf("%s  %s %s", timetext.Timestamp(timetext.FromMS(q.AtMS)), q.Node, meaning[q.Kind])
}

// quoteLines returns two lines for each quote. The quoted line is unbroken, so that it can be searched for.
func quoteLines(quotes []checker.Quote) string {
	var b strings.Builder
	for _, q := range quotes {
		b.WriteString("  " + clean(quoteHead(q)) + ":\n    " + clean(q.Text) + "\n")
	}
	return b.String()
}

// quotesOn returns the lines of the servers' logs about a finding. Without an incident, a run has quoted the lines about
// its first anomaly.
func (j *Judged) quotesOn(f *finding.Finding) []checker.Quote {
	switch {
	case j.Verdict.Incident == nil:
		return j.Verdict.Quotes
	case f.Incident == nil:
		return nil
	}
	return f.Incident.Quotes
}

func (p *printer) writeQuotes(quotes []checker.Quote) {
	if len(quotes) > 0 {
		p.title(bold, quotesCaption)
		p.WriteString(quoteLines(quotes))
	}
}

func (m *markdown) writeQuotes(quotes []checker.Quote) {
	if len(quotes) > 0 {
		m.fold(asSentence(quotesCaption), "", quoteLines(quotes))
	}
}
