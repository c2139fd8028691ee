package reports

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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
		if n == 0 { // Answer names this one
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
	if c.Ruling == nil {
		return ""
	}
	result := Result(c.Ruling.Answer)
	hasAllowed := func(a CompareAnswer) bool { return a.Allowed > 0 }
	switch unmet := c.unmetRequirements(); {
	case len(unmet) > 0:
		return result + ", " + unmet[0].describeUnmet()
	case c.Ruling.Answer != verdicts.Holds:
		return result
	case slices.ContainsFunc(c.Ruling.Answers, hasAllowed):
		return result + ", all that was found is allowed"
	}
	return result + ", every requirement held"
}

func (c *Comparison) unmetRequirements() (unmet []CompareAnswer) {
	if c.Ruling == nil {
		return nil
	}
	for _, answer := range []verdicts.Answer{verdicts.Violated, verdicts.Undecided} {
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
