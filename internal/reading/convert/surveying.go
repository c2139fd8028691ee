package convert

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file enters records and events into the survey.

// surveyRecord counts the present record, which is a call or a return.
func (f *file) surveyRecord(it *timeline.Item, calls bool, record survey.Tally) {
	c := f.cols
	g := f.Survey.CountRecord(it.F, calls, record)
	for _, col := range c.Watched {
		switch {
		case col.Value.IsNil():
		case calls && col.IsSignal && !col.Idle:
		case col.IsResult && (col != f.values.Result || f.values.IsEcho || record.Results > 0):
		case col.Idle && hasMeaningInEvents(col.Name) && !f.layout.Intervals:
		case col.Idle:
			f.SurveyIdle(g, histories.Field{Name: col.Name, Value: col.Value}, it.Value, record, f.currentExample)
		default:
			f.Survey.CountField(g, &histories.Field{Name: col.Name, Value: col.Value}, record, f.currentExample)
		}
	}
}

// surveyChange notes the values that a call writes and expects.
func (r *reading) surveyChange(call *timeline.Item) {
	switch {
	case call.F == "cas":
		expected, replacement, _ := call.Value.AsPair()
		r.Survey.ExpectsNil = r.Survey.ExpectsNil || (expected.IsNil() && !r.zeroAsNil)
		r.Survey.NoteWrittenValue(replacement)
	case vocab.WritesItsValue(call.F):
		r.Survey.NoteWrittenValue(call.Value)
	}
}

// surveyEvent counts the additional fields of an event whose type says the outcome.
func (r *reading) surveyEvent(e *histories.Event, file string, line int) {
	if len(e.Extra) == 0 || !e.Process.IsClient() {
		return
	}
	record := survey.Tally{All: 1}
	if e.Type == histories.OK {
		record.Happened = 1
		if vocab.IsCalledForResult(e.F) && e.Value.IsNil() {
			record.Nothing = 1
		} else if vocab.IsCalledForResult(e.F) {
			record.Results = 1
		}
	}
	var g *survey.Group
	if e.Type <= histories.OK {
		g = r.Survey.CountRecord(vocab.SynonymOf(e.F), e.Type == histories.Invoke, record)
	}
	show := func() mapping.Example { return mapping.Example{File: file, Line: line, Fields: fieldsOf(e)} }
	for _, f := range e.Extra {
		switch {
		case f.Value.IsNil() || hasMeaningInEvents(f.Name) || mapping.HasRelation(r.roleFields, f.Name, mapping.Same):
		case g == nil:
			r.IdleField(f.Name)
		default:
			r.SurveyIdle(g, f, e.Value, record, show)
		}
	}
}

// hasMeaningInEvents reports whether package histories or a model looks at an additional field.
func hasMeaningInEvents(name string) bool {
	return slices.Contains([]string{"error", "final?", "seek-to-beginning?", "rebalance-log"}, name) || histories.IsRoleAnswerField(name)
}

func fieldsOf(e *histories.Event) []histories.Field {
	fields := []histories.Field{
		{Name: "process", Value: histories.Int(int64(e.Process.Client))},
		{Name: "type", Value: histories.String(e.Type.String())},
		{Name: "f", Value: histories.String(e.F)},
		{Name: "key", Value: e.Key},
		{Name: "value", Value: e.Value},
	}
	extra := mapping.UsedFields{"error"}.Quotable(e.Extra[:min(len(e.Extra), mapping.MaxExampleFields)])
	return slices.DeleteFunc(append(fields, extra...), func(f histories.Field) bool { return f.Value.IsNil() })
}

// currentExample returns the present record.
func (f *file) currentExample() mapping.Example {
	used := f.layout.UsedFields()
	var fields []histories.Field
	for _, col := range f.cols.InTurn[:f.cols.Filled] {
		if len(fields) == mapping.MaxExampleFields {
			break
		}
		if !col.Value.IsNil() {
			fields = append(fields, histories.Field{Name: col.Name, Value: col.Value})
		}
		if col.IsSignal && !col.Idle { // the mapping may have words for a field without a role
			used = append(used, col.Name)
		}
	}
	return mapping.Example{File: f.name, Line: f.now[0].Line, Fields: used.Quotable(fields)}
}

// listIdleFields lists the fields without a role of a record that the survey does not count.
func (f *file) listIdleFields() {
	for _, col := range f.cols.Watched {
		if col.Idle && !col.Value.IsNil() {
			f.IdleField(col.Name)
		}
	}
}
