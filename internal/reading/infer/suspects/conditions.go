package suspects

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// suspectCondition returns the suspicion that a field is the value that a write expected.
func (ev *Evidence) suspectCondition(idle *IdleField, _ *histories.History) (s suspicion) {
	g := ev.Survey.FindGroup("write", !ev.Intervals)
	if g == nil || g.Fields[idle.Name] == nil || ev.Given.Fields["condition"] != "" {
		return s
	}
	u := g.Fields[idle.Name]
	at := slices.IndexFunc(u.Values, func(c *survey.ValueCount) bool { return cell.IsFilled(c.Value) })
	reads := ev.Survey.FindGroup("read", !ev.Intervals)
	if at < 0 || (reads != nil && reads.Fields[idle.Name] != nil && reads.Fields[idle.Name].HasValue(cell.IsFilled)) {
		return s
	}
	c := AskCondition(idle.Name, mapping.Example{}, mapping.Mapping{}).Choices[1]
	switch {
	case u.HasOnly(cell.IsBool):
		c.Text = "the write is a cas that expected no value"
		if idle.hint != lexicon.Condition {
			c.Support = mapping.Unsupported
		}
	case idle.hint == lexicon.Condition:
	case u.HasValue(func(v histories.Value) bool { return cell.IsFilled(v) && !ev.Survey.Written[v] && v != ev.InitialValue }):
		return s
	default:
		c.IsRefuted = expectsItsOwnValue
	}
	return suspicion{"a condition", u.Values[at].First, []mapping.Choice{c}}
}

// expectsItsOwnValue reports whether a cas expected what it wrote, or a value that was written only
// later. Then the field is something like a number of the write.
func expectsItsOwnValue(_, h *histories.History) bool {
	firstWritten := map[histories.Datum]int32{}
	for i := len(h.Operations) - 1; i >= 0; i-- {
		if op := &h.Operations[i]; op.F == histories.Write || op.F == histories.CAS {
			firstWritten[writtenBy(op)] = op.Invoked
		}
	}
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		at, ok := firstWritten[op.Argument]
		return op.F == histories.CAS && op.Outcome == histories.Happened && ok && (at == op.Invoked || at > op.Completed)
	})
}

// AskCondition asks whether a field of a write is the value that the write expected. ignore is the
// mapping that says no.
func AskCondition(field string, e mapping.Example, ignore mapping.Mapping) *mapping.Question {
	return &mapping.Question{
		ID: "condition", Field: field, Example: e, Text: fmt.Sprintf("the field %s may be a condition of a write", field),
		Choices: []mapping.Choice{{Text: "it is no condition", Mapping: ignore}, mapping.WithRole("the write is a cas that expected this value", "condition", field)},
	}
}
