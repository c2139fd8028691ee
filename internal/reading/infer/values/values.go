// Package values infers what the arguments and results in a record stand for: whether 0 or "" is a value, what a change
// returns, and whether a write has a condition.
package values

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/outcome"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/infer/suspects"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// An Interpreter infers that for one file. Its methods are about the record that is in Columns.
type Interpreter struct {
	*Absences
	Columns  *layout.Columns
	Outcomes *outcome.Interpreter
	// IsTable is set if an empty field is like a missing one.
	IsTable, IsStrict bool
	// Questions receives what is open, and Example returns the record for them.
	Questions *mapping.QuestionList
	Example   func() mapping.Example

	// Result is the column with the record's result, or nil. IsEcho is set if that only repeats the argument.
	Result *layout.Column
	IsEcho bool
}

// ConditionOf returns the value that the write in the record expected. isConditional is false for a plain write.
func (in *Interpreter) ConditionOf() (expected histories.Value, isConditional bool) {
	c := in.Columns
	expected = c.Get(layout.ConditionRole)
	switch {
	case expected == cell.Yes: // as in if_absent=true
		return histories.Nil, true
	case !expected.IsNil() && (cell.IsFilled(expected) || in.Holds(survey.Fact{Test: survey.WasWritten, Value: expected})):
		return expected, true
	case cell.IsFilled(c.Get(layout.ExpectedRole)) && !c.IsRoleGiven("condition") && !in.Questions.Has("condition"):
		in.Questions.Add(suspects.AskCondition(c.FirstField("expected"), in.Example(), mapping.Mapping{Fields: map[string]string{"condition": vocab.None}}))
	}
	return histories.Nil, false
}

// ask adds a question about a field of the current record.
func (in *Interpreter) ask(id, field, text string, choices ...mapping.Choice) {
	in.Questions.Add(&mapping.Question{ID: id, Field: field, Example: in.Example(), Text: text, Choices: choices})
}
