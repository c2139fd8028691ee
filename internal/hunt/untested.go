package hunt

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Gap is something that trials could not test. Text is what the last of them said about it.
type Gap struct {
	Trials int    `json:"trials"`
	Text   string `json:"text"`
}

// Gaps has them by the code of their warning.
type Gaps map[verdicts.Code]Gap

// staleLeaders stands for the trials that tested no stale-leader reads, which is no warning of theirs.
const staleLeaders verdicts.Code = "stale-leader-reads"

// gapCodes are the warnings that say what a trial left untested. Faults that were left out or had no
// effect are counted apart.
var gapCodes = []verdicts.Code{
	verdicts.CodePowerLossMild, verdicts.CodeFaultLeaked, verdicts.CodeFaultMissed, verdicts.CodeFaultUnplayed, verdicts.CodeTmpfsEmptied,
	verdicts.CodeNoRecoverySeen, verdicts.CodeLeadersAsSeen, verdicts.CodeVersionsUnused, verdicts.CodeNothingTested, verdicts.CodeNoOverlap,
	verdicts.CodeNoFinalReads, verdicts.CodeNoFinalAnswer, verdicts.CodeGuardsOff, verdicts.CodeUnsent,
	verdicts.CodePathUntested, verdicts.CodePromiseUntested, verdicts.CodeDoubtfulAnswers,
}

// gapsOf returns what one trial could not test.
func gapsOf(v *verdicts.Verdict) Gaps {
	gaps := Gaps{}
	for _, n := range v.Notes {
		if !slices.Contains(gapCodes, n.Code) {
			continue
		}
		text := n.Text
		if earlier, ok := gaps[n.Code]; ok {
			text = earlier.Text + "; " + text
		}
		gaps[n.Code] = Gap{Trials: 1, Text: text}
	}
	if text := reports.Untested(v); text != "" {
		gaps[staleLeaders] = Gap{Trials: 1, Text: text}
	}
	return gaps
}

func (g *Gaps) add(other Gaps) {
	for code, gap := range other {
		if *g == nil {
			*g = Gaps{}
		}
		old := (*g)[code]
		(*g)[code] = Gap{Trials: old.Trials + gap.Trials, Text: cmp.Or(gap.Text, old.Text)}
	}
}

// Gaps returns a line for each thing that the trials could not test.
func (c *Coverage) Gaps() (lines []string) {
	for _, code := range slices.Sorted(maps.Keys(c.Untested)) {
		gap := c.Untested[code]
		if code == staleLeaders && gap.Trials < c.checkedTrials() { // one trial that deposes a leader tests them
			continue
		}
		lines = append(lines, fmt.Sprintf("In %d of %s: %s", gap.Trials, english.Count(c.Trials.sum(), "trial"), gap.Text))
	}
	return lines
}

// checkedTrials counts the trials that have a verdict.
func (c *Coverage) checkedTrials() int { return c.Trials.sum() - c.Trials[failed] }
