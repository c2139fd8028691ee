package formats

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file enters records and events into the survey.

// surveyRecord counts the present record, which is a call or a return.
func (f *file) surveyRecord(it *item, calls bool, record tally) {
	c := f.cols
	g := f.survey.countRecord(it.F, calls, record)
	for _, col := range c.watched {
		switch {
		case col.value.IsNil():
		case calls && col.isSignal && !col.idle:
		case col.isResult && (col != f.result || f.isEcho || record.results > 0):
		case col.idle && hasMeaningInEvents(col.name) && !f.layout.intervals:
		case col.idle:
			f.surveyIdle(g, histories.Field{Name: col.name, Value: col.value}, it.Value, record, f.currentExample)
		default:
			f.survey.countField(g, &histories.Field{Name: col.name, Value: col.value}, record, f.currentExample)
		}
	}
}

// surveyChange notes the values that a call writes and expects.
func (r *reading) surveyChange(call *item) {
	switch {
	case call.F == "cas":
		expected, replacement, _ := call.Value.AsPair()
		r.survey.expectsNil = r.survey.expectsNil || (expected.IsNil() && !r.zeroAsNil)
		r.survey.noteWrittenValue(replacement)
	case writesItsValue(call.F):
		r.survey.noteWrittenValue(call.Value)
	}
}

// maxWatchedObjectSize is the size of an object without a role up to which its entries are counted too.
const maxWatchedObjectSize = 500

// surveyIdle counts a field that has no role. value is the operation's own value.
func (r *reading) surveyIdle(g *group, f histories.Field, value histories.Value, record tally, show func() example) {
	idle := r.idleField(f.Name)
	if idle.isIgnored || (idle.hint == lexicon.Result && f.Value == value) {
		return
	}
	counted := record
	if f.Value == value {
		counted.echoes = 1
	}
	r.survey.countField(g, &f, counted, show)
	if isMap(f.Value) && len(f.Value.EDN()) < maxWatchedObjectSize {
		for _, entry := range withEntries(nil, f) {
			if !entry.Value.IsNil() {
				r.idleField(entry.Name).isEntry = true
				r.surveyIdle(g, entry, value, record, show)
			}
		}
	}
}

// idleField is a field without a role.
type idleField struct {
	name      string
	hint      lexicon.Hint
	isIgnored bool // by the mapping
	hasWords  bool // the mapping says what its values mean for the outcome
	isEntry   bool // of an object that has no role either
}

// idleField returns what is known about a field without a role, and lists it if it is new.
func (r *reading) idleField(name string) *idleField {
	idle := r.idleByName[name]
	if idle == nil {
		idle = &idleField{name: name, hint: lexicon.HintOf(lastPart(name)), isIgnored: hasRelation(r.ignored, name, same|within), hasWords: r.hasWordsFor(name)}
		if len(r.idle) < maxFieldNames {
			r.idleByName[name] = idle
			r.idle = append(r.idle, idle)
		}
	}
	return idle
}

// surveyEvent counts the additional fields of an event whose type says the outcome.
func (r *reading) surveyEvent(e *histories.Event, file string, line int) {
	if len(e.Extra) == 0 || !e.Process.IsClient() {
		return
	}
	record := tally{all: 1}
	if e.Type == histories.OK {
		record.happened = 1
		if isCalledForResult(e.F) && e.Value.IsNil() {
			record.nothing = 1
		} else if isCalledForResult(e.F) {
			record.results = 1
		}
	}
	var g *group
	if e.Type <= histories.OK {
		g = r.survey.countRecord(synonymOf(e.F), e.Type == histories.Invoke, record)
	}
	show := func() example { return example{file, line, fieldsOf(e)} }
	for _, f := range e.Extra {
		switch {
		case f.Value.IsNil() || hasMeaningInEvents(f.Name) || hasRelation(r.roleFields, f.Name, same):
		case g == nil:
			r.idleField(f.Name)
		default:
			r.surveyIdle(g, f, e.Value, record, show)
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
	return slices.DeleteFunc(append(fields, e.Extra[:min(len(e.Extra), maxExampleFields)]...), func(f histories.Field) bool { return f.Value.IsNil() })
}

// currentExample returns the present record.
func (f *file) currentExample() example {
	e := example{file: f.name, line: f.now[0].line}
	for _, col := range f.cols.inTurn[:f.cols.filled] {
		if len(e.fields) == maxExampleFields {
			break
		}
		if !col.value.IsNil() {
			e.fields = append(e.fields, histories.Field{Name: col.name, Value: col.value})
		}
	}
	return e
}

// listIdleFields lists the fields without a role of a record that the survey does not count.
func (f *file) listIdleFields() {
	for _, col := range f.cols.watched {
		if col.idle && !col.value.IsNil() {
			f.idleField(col.name)
		}
	}
}
