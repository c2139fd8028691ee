package reports

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const quotesCaption = "what the servers logged around the worst finding"

// quoteHead says when which node logged a line, and what the line means.
func quoteHead(q verdicts.Quote) string {
	meaning := map[verdicts.QuoteKind]string{
		verdicts.QuoteStepDown: "gave up its role",
		verdicts.QuoteTakeOver: "took over",
		verdicts.QuoteFatal:    "logged a fatal line",
		verdicts.QuoteRare:     "logged a rare line",
	}
	return fmt.Sprintf("%s  %s %s", timetext.Timestamp(timetext.FromMS(q.AtMS)), q.Node, meaning[q.Kind])
}

// quoteLines returns two lines for each quote. The quoted line is unbroken, so that it can be searched for.
func quoteLines(quotes []verdicts.Quote) string {
	var b strings.Builder
	for _, q := range quotes {
		b.WriteString("  " + clean(quoteHead(q)) + ":\n    " + clean(q.Text) + "\n")
	}
	return b.String()
}

// quotesOn returns the lines of the servers' logs about a finding. Without an incident, a run has quoted the lines about
// its first anomaly.
func (j *Judged) quotesOn(f *finding.Finding) []verdicts.Quote {
	switch {
	case j.Verdict.Incident == nil:
		return j.Verdict.Quotes
	case f.Incident == nil:
		return nil
	}
	return f.Incident.Quotes
}

func (p *printer) writeQuotes(quotes []verdicts.Quote) {
	if len(quotes) > 0 {
		p.title(bold, quotesCaption)
		p.WriteString(quoteLines(quotes))
	}
}

func (m *markdown) writeQuotes(quotes []verdicts.Quote) {
	if len(quotes) > 0 {
		m.fold(asSentence(quotesCaption), "", quoteLines(quotes))
	}
}
