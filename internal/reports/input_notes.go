package reports

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// notableInput returns the notes on how a history was read that may change what its answer is worth.
func notableInput(v *verdicts.Verdict) []string {
	return slices.DeleteFunc(slices.Clone(v.Input), func(note string) bool { return slices.Contains(v.RoutineInput, note) })
}

// briefInput returns the notable notes, and one line in place of all others.
func briefInput(v *verdicts.Verdict, o TextOptions) []string {
	notes := notableInput(v)
	routine := len(v.Input) - len(notes)
	if routine < 2 {
		return v.Input
	}
	return append(notes, o.fullReport()+" shows "+counted(routine, "note")+" on how it was read")
}

// writeInput writes the notes among the labelled lines at the end of a result.
func (p *printer) writeInput(v *verdicts.Verdict) {
	notes := v.Input
	if p.Brief {
		notes = briefInput(v, p.TextOptions)
	}
	for _, note := range notes {
		p.writeLabelled("input", note)
	}
}
