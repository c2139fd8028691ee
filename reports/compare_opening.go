package reports

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports/internal/grid"
)

// CompareOpening is what the reports on a comparison begin with.
type CompareOpening struct {
	// Answer is the result in a clause. It is empty if nothing was judged, as in the demo.
	Answer string
	// Reasons explains each requirement that was not met, the broken ones first.
	Reasons []string
	// Gaps says what there is no result for, and has the notes.
	Gaps []string
}

// Opening words the result.
func (c *Comparison) Opening() CompareOpening {
	o := CompareOpening{Answer: c.summarizeResult(), Gaps: c.describeMissing()}
	switch {
	case len(c.Failed) > 0 && len(c.Rows) == 0:
		o.Answer = "ERROR, every run failed"
	case len(c.Failed) > 0:
		o.Answer = fmt.Sprintf("ERROR, %d of the runs failed; in the others, %s", len(c.Failed), o.Answer)
	}
	for n, a := range c.unmetRequirements() {
		subject := a.describeUnmet() + ", which is"
		if n == 0 && c.Ruling.Policy == "" { // Answer names this one
			subject = "That is"
		}
		o.Reasons = append(o.Reasons, fmt.Sprintf("%s required by %s (%s). With %s", subject, from(a.From), a.tally(), sentenceEnd(c.explainUnmet(&a))))
	}
	if c.Ruling != nil {
		o.Gaps = append(o.Gaps, c.Ruling.Notes...)
	}
	return o
}

func (c *Comparison) summarizeResult() string {
	broken := 0
	but := ""
	for _, r := range c.Rows {
		if r.Broken > 0 {
			broken++
		}
		if r.Divergent > 0 {
			but = ", but some runs diverged"
		}
	}
	switch unmet := c.unmetRequirements(); {
	case c.Ruling != nil && c.Ruling.Policy != "":
		return "policy " + c.Ruling.Policy + ": " + answerWord(c.Ruling.Answer)
	case len(unmet) > 0:
		return Result(c.Ruling.Answer) + ", " + unmet[0].describeUnmet()
	case broken > 0:
		return fmt.Sprintf("%d of %d rows broke a promise", broken, len(c.Rows))
	case c.Ruling != nil:
		return "every requirement held" + but
	case len(c.Rows) == 0:
		return ""
	}
	return "every promise held" + but
}

func (c *Comparison) unmetRequirements() (unmet []CompareAnswer) {
	if c.Ruling == nil {
		return nil
	}
	for _, answer := range []checker.Answer{checker.Violated, checker.Undecided} {
		for _, a := range c.Ruling.Answers {
			if a.Counts() == answer {
				unmet = append(unmet, a)
			}
		}
	}
	return unmet
}

// describeUnmet says who did not meet a requirement.
func (a *CompareAnswer) describeUnmet() string {
	verb := "is not shown to meet"
	if a.Broken > 0 {
		verb = "breaks"
	}
	return fmt.Sprintf("%s %s “%s” under %s", grid.Subject(a.System, a.GuardOff), verb, a.name(), a.Trouble)
}
