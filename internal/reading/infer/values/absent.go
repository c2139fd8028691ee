package values

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Programs write "no value" in many ways: as null, "", 0, NotFound, or by leaving the field out. Some
// also leave out a value that is 0 or "". This file tells these cases apart.

// Absences knows which values of a history stand for no value.
type Absences struct {
	*survey.Premises
	// Initial is the initial value of the keys. It is a value, even if it looks like none.
	Initial histories.Value
	// Note tells the user how a value is read.
	Note  func(format string, a ...any)
	known cell.Memo[histories.Value, bool]
}

// StandsForNone reports whether a value such as "" means no value.
func (a *Absences) StandsForNone(v histories.Value) bool {
	return a.known.Get(v, func(v histories.Value) bool {
		if v == a.Initial || a.Holds(survey.Fact{Test: survey.WasWritten, Value: v}) {
			return false
		}
		a.Note("%s is read as no value", v.EDN())
		return true
	})
}

// ResultOfRead returns what a read found. 0 is no value if nobody wrote it, and the file has no other
// way to say so: Go returns it for a missing key. If somebody did write it, it may be either.
func (in *Interpreter) ResultOfRead(v histories.Value) histories.Value {
	c := in.Columns
	switch {
	case in.Columns.Explicit:
	case v.IsNil() && cell.IsSet(c.Get(layout.FoundRole)) && in.omitsZero():
		return in.zeroValue()
	case v != cell.Zero || in.Result == nil || in.Columns.ScopedMeaning("read", in.Result.Name, cell.Zero) != 0:
	case in.tellsZeroFromNone() || !in.Holds(survey.Fact{Test: survey.HasRegisters}):
	case in.StandsForNone(v):
		return histories.Nil
	case in.Initial.IsNil():
		in.askAboutZero()
	}
	return v
}

// tellsZeroFromNone reports whether reads have another way than 0 to say that there is no value.
func (in *Interpreter) tellsZeroFromNone() bool {
	for _, u := range in.Columns.Uses[layout.FoundRole] {
		if in.Holds(survey.Fact{Test: survey.HasFlag, Function: "read", Field: u.Name}) {
			return true
		}
	}
	return in.Columns.HasRole(layout.MissingRole) || in.Holds(survey.Fact{Test: survey.ReadsReturnNil})
}

// askAboutZero asks whether 0 is also what a key holds before its first write. The choice for that takes
// 0 for no value wherever it stands.
func (in *Interpreter) askAboutZero() {
	if in.Questions.Has("zero") {
		return
	}
	literal := map[string]string{mapping.ScopedWord("read", in.Result.Name, "0"): vocab.MeaningNames[vocab.Happened]}
	isNone := map[string]string{mapping.ScopedWord("read", in.Result.Name, "0"): vocab.MeaningNames[vocab.Absent]}
	for _, place := range []struct {
		function string
		role     layout.Role
	}{{"write", layout.ValueRole}, {"write", layout.NewRole}, {"cas", layout.ValueRole}, {"cas", layout.NewRole}, {"cas", layout.ExpectedRole}} {
		for _, u := range in.Columns.Uses[place.role] {
			isNone[mapping.ScopedWord(place.function, u.Name, "0")] = vocab.MeaningNames[vocab.Absent]
		}
	}
	in.ask("zero", in.Result.Name, "it is not clear whether a read returns 0 for a key without a value",
		mapping.Choice{Text: "0 is only ever a value that was written", Mapping: mapping.Mapping{Words: literal}},
		mapping.Choice{Text: "0 also stands for no value", Mapping: mapping.Mapping{Words: isNone}, Support: mapping.Excuse})
}

// MeaningOfZero returns what the mapping says about a 0 in the field that has a role in the record.
func (in *Interpreter) MeaningOfZero(function string, r layout.Role) vocab.Meaning {
	if col := in.Columns.ColumnOf(r); col != nil && col.Row == in.Columns.Row && col.Value == cell.Zero && len(in.Columns.Words) > 0 {
		return in.Columns.ScopedMeaning(function, col.Name, cell.Zero)
	}
	return 0
}

// WrittenValue returns what a change wrote, given the value in its record.
func (in *Interpreter) WrittenValue(function string, v histories.Value) histories.Value {
	switch {
	case v.IsNil() && in.omitsZero():
		return in.zeroValue()
	case v == cell.Zero && (in.MeaningOfZero(function, layout.NewRole) == vocab.Absent || in.MeaningOfZero(function, layout.ValueRole) == vocab.Absent):
		return histories.Nil
	}
	return v
}

// ExpectedValue returns what a cas expected, given the value in its record.
func (in *Interpreter) ExpectedValue(v histories.Value) histories.Value {
	switch {
	case in.Columns.Explicit:
	case v.IsNil() && in.omitsZero() && !in.Columns.RecordHasRole(layout.ExpectedRole) && in.Holds(survey.Fact{Test: survey.WasWritten, Value: in.zeroValue()}):
		return in.zeroValue()
	case v.IsNil() && in.mayOmitExpectedZero():
		switch in.Columns.ScopedMeaning("cas", in.Columns.ColumnOf(layout.ExpectedRole).Name, cell.Zero) {
		case vocab.Happened:
			return cell.Zero
		case 0:
			in.askAboutExpectedZero()
		}
	case v != cell.Zero || in.MeaningOfZero("cas", layout.ExpectedRole) == vocab.Happened:
	case in.MeaningOfZero("cas", layout.ExpectedRole) == vocab.Absent:
		return histories.Nil
	case !in.Holds(survey.Fact{Test: survey.ExpectsNil}) && in.StandsForNone(v):
		in.askAboutExpectedZero()
		return histories.Nil
	}
	return v
}

// mayOmitExpectedZero reports whether the present cas lacks its expected value, in a file of numbers that
// never writes false.
func (in *Interpreter) mayOmitExpectedZero() bool {
	c := in.Columns
	isLeftOut := c.HasRole(layout.ExpectedRole) && (in.IsTable || !c.RecordHasRole(layout.ExpectedRole))
	return isLeftOut && in.omitsZero() && in.zeroValue() == cell.Zero && !in.Holds(survey.Fact{Test: survey.SpellsFalse, Field: c.ColumnOf(layout.FoundRole).Name})
}

// askAboutExpectedZero asks what a cas expects with a 0 that nobody wrote, in a file whose reads have
// another way to say that there is no value. With strict input it asks in any file.
func (in *Interpreter) askAboutExpectedZero() {
	c := in.Columns
	if (!in.tellsZeroFromNone() && !in.IsStrict) || !c.HasRole(layout.ExpectedRole) || in.Questions.Has("expected zero") {
		return
	}
	field := c.ColumnOf(layout.ExpectedRole).Name
	means := func(m vocab.Meaning) mapping.Mapping {
		return mapping.Mapping{Words: map[string]string{mapping.ScopedWord("cas", field, "0"): vocab.MeaningNames[m]}}
	}
	in.ask("expected zero", field, "it is not clear what a cas expects with 0, which nobody wrote",
		mapping.Choice{Text: "it expects no value", Mapping: means(vocab.Absent)},
		mapping.Choice{Text: "it expects the number", Mapping: means(vocab.Happened)})
}

// omitsZero reports whether a record that has no value has 0 or "", as with omitempty in Go. That
// matters only if a flag tells such a value from none. Otherwise nil serves for both.
func (in *Interpreter) omitsZero() bool {
	c := in.Columns
	hasNull := !in.IsTable && (c.RecordHasRole(layout.ValueRole) || c.RecordHasRole(layout.NewRole)) && c.Get(layout.ValueRole).IsNil() && c.Get(layout.NewRole).IsNil()
	return !in.Columns.Explicit && c.HasRole(layout.FoundRole) && !hasNull
}

// zeroValue returns 0, or "" if the clients write text.
func (in *Interpreter) zeroValue() histories.Value {
	if in.Holds(survey.Fact{Test: survey.WritesText}) {
		return histories.String("")
	}
	return cell.Zero
}
