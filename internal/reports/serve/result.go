package serve

import (
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// result is the final answer about a run, in the words of every other report. A run may keep every promise, and yet
// fail by a flag or a policy.
type result struct {
	// Word is the label of the headline, such as "PASS", and Colour the fate whose colour it has.
	Word   string
	Colour fate
	// Finding, NextStep and Scope are as in reports.Opening.
	Finding, NextStep, Scope string
	// Caveats says what else the reader must know, such as what was not tested.
	Caveats string
	// Trouble is the name of the trouble that was run, or empty.
	Trouble string
}

// resultOf returns the result of a run of a system.
func resultOf(system string, v *verdicts.Verdict) result {
	j := reports.ByStoredAnswer("", v)
	j.System = system
	opening := j.Opening()
	r := result{
		Word: opening.Label, Colour: newFate(true, j.Ruling.Answer),
		Finding: opening.Finding, NextStep: opening.NextStep, Scope: opening.Scope, Caveats: j.Caveats(),
	}
	if j.ToleratedFinding() {
		r.Colour = keptWithFinding
	}
	if v.Tested != nil && v.Tested.Trouble != nil {
		r.Trouble = v.Tested.Trouble.Name
	}
	return r
}
