package convert

import (
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Programs write "no value" in many ways: as null, "", 0, NotFound, or by leaving the field out. Some
// also leave out a value that is 0 or "". This file tells these cases apart.

// valueKinds is what the operations show about the types of their values.
type valueKinds struct {
	blanks         bool // the file may have results such as ""
	appends, lists bool
}

func (v *valueKinds) observeEvent(it *timeline.Item) {
	v.appends = v.appends || it.F == "append"
	v.lists = v.lists || it.Value.Kind() == histories.ListKind
}

// normalizeAbsentValue turns results such as "" and NotFound into nil, unless a client wrote them or they are the
// initial value. A table has no types, so where text is appended, numbers become text too.
func (r *reading) normalizeAbsentValue(it *timeline.Item) {
	if !r.values.blanks || !it.Process.IsClient() {
		return
	}
	present := func(v histories.Value) histories.Value {
		if text, ok := v.AsString(); ok && vocab.IsAbsence(text) && r.standsForNone(v) {
			return histories.Nil
		}
		if v.Kind() == histories.IntKind && r.Intervals && r.values.appends && !r.values.lists {
			return histories.String(v.String())
		}
		return v
	}
	if it.F == "cas" {
		if expected, replacement, ok := it.Value.AsPair(); ok && present(expected) != expected {
			it.Value = histories.List(present(expected), replacement)
		}
	}
	it.Value = present(it.Value)
}

// standsForNone reports whether a value such as "" means no value.
func (r *reading) standsForNone(v histories.Value) bool {
	return r.absences.Get(v, func(v histories.Value) bool {
		if v == r.Initial || r.Holds(survey.Fact{Test: survey.WasWritten, Value: v}) {
			return false
		}
		r.addNote("%s is read as no value", v.EDN())
		return true
	})
}

// resultOfRead returns what a read found. 0 is no value if nobody wrote it, and the file has no other
// way to say so: Go returns it for a missing key. If somebody did write it, it may be either.
func (f *file) resultOfRead(v histories.Value) histories.Value {
	c := f.cols
	switch {
	case f.layout.Explicit:
	case v.IsNil() && cell.IsSet(c.Get(layout.FoundRole)) && f.omitsZero():
		return f.zeroValue()
	case v != cell.Zero || f.result == nil || f.layout.ScopedMeaning("read", f.result.Name, cell.Zero) != 0:
	case f.tellsZeroFromNone() || !f.Holds(survey.Fact{Test: survey.HasRegisters}):
	case f.standsForNone(v):
		return histories.Nil
	case f.Initial.IsNil():
		f.askAboutZero()
	}
	return v
}

// tellsZeroFromNone reports whether reads have another way than 0 to say that there is no value.
func (f *file) tellsZeroFromNone() bool {
	for _, u := range f.cols.Uses[layout.FoundRole] {
		if f.Holds(survey.Fact{Test: survey.HasFlag, Function: "read", Field: u.Name}) {
			return true
		}
	}
	return f.cols.HasRole(layout.MissingRole) || f.Holds(survey.Fact{Test: survey.ReadsReturnNil})
}

// askAboutZero asks whether 0 is also what a key holds before its first write. The choice for that takes
// 0 for no value wherever it stands.
func (f *file) askAboutZero() {
	if f.questions.Has("zero") {
		return
	}
	literal := map[string]string{mapping.ScopedWord("read", f.result.Name, "0"): vocab.MeaningNames[vocab.Happened]}
	isNone := map[string]string{mapping.ScopedWord("read", f.result.Name, "0"): vocab.MeaningNames[vocab.Absent]}
	for _, place := range []struct {
		function string
		role     layout.Role
	}{{"write", layout.ValueRole}, {"write", layout.NewRole}, {"cas", layout.ValueRole}, {"cas", layout.NewRole}, {"cas", layout.ExpectedRole}} {
		for _, u := range f.cols.Uses[place.role] {
			isNone[mapping.ScopedWord(place.function, u.Name, "0")] = vocab.MeaningNames[vocab.Absent]
		}
	}
	f.questions.Add(&mapping.Question{
		ID: "zero", Field: f.result.Name, Example: f.currentExample(), Text: "it is not clear whether a read returns 0 for a key without a value",
		Choices: []mapping.Choice{
			{Text: "0 is only ever a value that was written", Mapping: mapping.Mapping{Words: literal}},
			{Text: "0 also stands for no value", Mapping: mapping.Mapping{Words: isNone}, Support: mapping.Excuse},
		},
	})
}

// meaningOfZero returns what the mapping says about a 0 in the field that has a role in the record.
func (f *file) meaningOfZero(function string, r layout.Role) vocab.Meaning {
	if col := f.cols.ColumnOf(r); col != nil && col.Row == f.cols.Row && col.Value == cell.Zero && len(f.layout.Words) > 0 {
		return f.layout.ScopedMeaning(function, col.Name, cell.Zero)
	}
	return 0
}

// writtenValue returns what a change wrote, given the value in its record.
func (f *file) writtenValue(function string, v histories.Value) histories.Value {
	switch {
	case v.IsNil() && f.omitsZero():
		return f.zeroValue()
	case v == cell.Zero && (f.meaningOfZero(function, layout.NewRole) == vocab.Absent || f.meaningOfZero(function, layout.ValueRole) == vocab.Absent):
		return histories.Nil
	}
	return v
}

// expectedValue returns what a cas expected, given the value in its record.
func (f *file) expectedValue(v histories.Value) histories.Value {
	switch {
	case f.layout.Explicit:
	case v.IsNil() && f.omitsZero() && !f.cols.RecordHasRole(layout.ExpectedRole) && f.Holds(survey.Fact{Test: survey.WasWritten, Value: f.zeroValue()}):
		return f.zeroValue()
	case v.IsNil() && f.mayOmitExpectedZero():
		switch f.layout.ScopedMeaning("cas", f.cols.ColumnOf(layout.ExpectedRole).Name, cell.Zero) {
		case vocab.Happened:
			return cell.Zero
		case 0:
			f.askAboutExpectedZero()
		}
	case v != cell.Zero || f.meaningOfZero("cas", layout.ExpectedRole) == vocab.Happened:
	case f.meaningOfZero("cas", layout.ExpectedRole) == vocab.Absent:
		return histories.Nil
	case !f.Holds(survey.Fact{Test: survey.ExpectsNil}) && f.standsForNone(v):
		f.askAboutExpectedZero()
		return histories.Nil
	}
	return v
}

// mayOmitExpectedZero reports whether the present cas lacks its expected value, in a file of numbers that
// never writes false.
func (f *file) mayOmitExpectedZero() bool {
	c := f.cols
	isLeftOut := c.HasRole(layout.ExpectedRole) && (f.isTable || !c.RecordHasRole(layout.ExpectedRole))
	return isLeftOut && f.omitsZero() && f.zeroValue() == cell.Zero && !f.Holds(survey.Fact{Test: survey.SpellsFalse, Field: c.ColumnOf(layout.FoundRole).Name})
}

// askAboutExpectedZero asks what a cas expects with a 0 that nobody wrote, in a file whose reads have
// another way to say that there is no value. With strict input it asks in any file.
func (f *file) askAboutExpectedZero() {
	c := f.cols
	if (!f.tellsZeroFromNone() && !f.Strict) || !c.HasRole(layout.ExpectedRole) || f.questions.Has("expected zero") {
		return
	}
	field := c.ColumnOf(layout.ExpectedRole).Name
	means := func(m vocab.Meaning) mapping.Mapping {
		return mapping.Mapping{Words: map[string]string{mapping.ScopedWord("cas", field, "0"): vocab.MeaningNames[m]}}
	}
	f.questions.Add(&mapping.Question{
		ID: "expected zero", Field: field, Example: f.currentExample(), Text: "it is not clear what a cas expects with 0, which nobody wrote",
		Choices: []mapping.Choice{{Text: "it expects no value", Mapping: means(vocab.Absent)}, {Text: "it expects the number", Mapping: means(vocab.Happened)}},
	})
}

// omitsZero reports whether a record that has no value has 0 or "", as with omitempty in Go. That
// matters only if a flag tells such a value from none. Otherwise nil serves for both.
func (f *file) omitsZero() bool {
	c := f.cols
	hasNull := !f.isTable && (c.RecordHasRole(layout.ValueRole) || c.RecordHasRole(layout.NewRole)) && c.Get(layout.ValueRole).IsNil() && c.Get(layout.NewRole).IsNil()
	return !f.layout.Explicit && c.HasRole(layout.FoundRole) && !hasNull
}

// zeroValue returns 0, or "" if the clients write text.
func (f *file) zeroValue() histories.Value {
	if f.Holds(survey.Fact{Test: survey.WritesText}) {
		return histories.String("")
	}
	return cell.Zero
}
