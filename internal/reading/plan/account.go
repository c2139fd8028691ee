package plan

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// An Account is what a step of the reader has to tell the user. The zero value is empty.
type Account struct {
	Questions []*mapping.Question
	Notes     []string
	// RoutineNotes are those among Notes that only say how the input was understood.
	RoutineNotes []string
	// Warnings go into the history. Those with a code that histories.IsDoubt accepts prevent a pass.
	Warnings []histories.Note
	// LeftOut counts the lines that do not count, by the reason.
	LeftOut map[string]int
	// Guessed has the parts of the mapping that have no standard meaning. Strict input refuses them.
	Guessed mapping.Mapping
}

// Ask adds a question, unless there is one with its id.
func (a *Account) Ask(q *mapping.Question) {
	for _, known := range a.Questions {
		if known.ID == q.ID {
			return
		}
	}
	a.Questions = append(a.Questions, q)
}

// Note adds a note about something that the answer assumes or leaves out.
func (a *Account) Note(format string, args ...any) {
	a.Notes = xslices.AppendNew(a.Notes, fmt.Sprintf(format, args...))
}

// Describe adds a routine note.
func (a *Account) Describe(format string, args ...any) {
	a.Note(format, args...)
	a.RoutineNotes = xslices.AppendNew(a.RoutineNotes, fmt.Sprintf(format, args...))
}

// Doubt adds a reason why the log cannot show that all was well.
func (a *Account) Doubt(format string, args ...any) {
	a.Warnings = xslices.AppendNew(a.Warnings, histories.Note{Code: histories.CodeInconclusiveLog, Text: fmt.Sprintf(format, args...)})
}

// Damage is like Doubt, for a line that lacks a part.
func (a *Account) Damage(format string, args ...any) {
	a.Warnings = xslices.AppendNew(a.Warnings, histories.Note{Code: histories.CodeUnusableRecord, Text: fmt.Sprintf(format, args...)})
}

// LeaveOut counts some lines that do not count. reason is a plural, such as "lines that are no requests".
func (a *Account) LeaveOut(reason string, lines int) {
	if lines == 0 {
		return
	}
	if a.LeftOut == nil {
		a.LeftOut = map[string]int{}
	}
	a.LeftOut[reason] += lines
}
