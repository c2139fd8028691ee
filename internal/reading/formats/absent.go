package formats

import (
	"github.com/stalemate-io/stalemate/histories"
)

// Programs write "no value" in many ways: as null, "", 0, NotFound, or by leaving the field out. Some
// also leave out a value that is 0 or "". This file tells these cases apart.

// valueKinds is what the operations show about the types of their values.
type valueKinds struct {
	blanks         bool // the file may have results such as ""
	appends, lists bool
}

func (v *valueKinds) observeEvent(it *item) {
	v.appends = v.appends || it.F == "append"
	v.lists = v.lists || it.Value.Kind() == histories.ListKind
}

// normalizeAbsentValue turns results such as "" and NotFound into nil, unless a client wrote them or they are the
// initial value. A table has no types, so where text is appended, numbers become text too.
func (r *reading) normalizeAbsentValue(it *item) {
	if !r.values.blanks || !it.Process.IsClient() {
		return
	}
	present := func(v histories.Value) histories.Value {
		if text, ok := v.AsString(); ok && isAbsence(text) && r.standsForNone(v) {
			return histories.Nil
		}
		if v.Kind() == histories.IntKind && r.intervals && r.values.appends && !r.values.lists {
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
	return r.absences.get(v, func(v histories.Value) bool {
		if v == r.Initial || r.holds(fact{test: wasWritten, value: v}) {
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
	case f.layout.explicit:
	case v.IsNil() && isSet(c.get(foundRole)) && f.omitsZero():
		return f.zeroValue()
	case v != zero || f.result == nil || f.layout.scopedMeaning("read", f.result.name, zero) != 0:
	case f.tellsZeroFromNone() || !f.holds(fact{test: hasRegisters}):
	case f.standsForNone(v):
		return histories.Nil
	case f.Initial.IsNil():
		f.askAboutZero()
	}
	return v
}

// tellsZeroFromNone reports whether reads have another way than 0 to say that there is no value.
func (f *file) tellsZeroFromNone() bool {
	for _, u := range f.cols.with[foundRole] {
		if f.holds(fact{test: hasFlag, function: "read", field: u.name}) {
			return true
		}
	}
	return f.cols.hasRole(missingRole) || f.holds(fact{test: readsReturnNil})
}

// askAboutZero asks whether 0 is also what a key holds before its first write. The choice for that takes
// 0 for no value wherever it stands.
func (f *file) askAboutZero() {
	if f.hasQuestion("zero") {
		return
	}
	literal := map[string]string{scopedWord("read", f.result.name, "0"): meaningNames[happened]}
	isNone := map[string]string{scopedWord("read", f.result.name, "0"): meaningNames[absent]}
	for _, place := range []struct {
		function string
		role     role
	}{{"write", valueRole}, {"write", newRole}, {"cas", valueRole}, {"cas", newRole}, {"cas", expectedRole}} {
		for _, u := range f.cols.with[place.role] {
			isNone[scopedWord(place.function, u.name, "0")] = meaningNames[absent]
		}
	}
	f.addQuestion(&question{
		id: "zero", field: f.result.name, example: f.currentExample(), text: "it is not clear whether a read returns 0 for a key without a value",
		choices: []choice{
			{text: "0 is only ever a value that was written", Mapping: Mapping{Words: literal}},
			{text: "0 also stands for no value", Mapping: Mapping{Words: isNone}, support: excuse},
		},
	})
}

// meaningOfZero returns what the mapping says about a 0 in the field that has a role in the record.
func (f *file) meaningOfZero(function string, r role) meaning {
	if col := f.cols.columnOf(r); col != nil && col.row == f.cols.row && col.value == zero && len(f.layout.Words) > 0 {
		return f.layout.scopedMeaning(function, col.name, zero)
	}
	return 0
}

// writtenValue returns what a change wrote, given the value in its record.
func (f *file) writtenValue(function string, v histories.Value) histories.Value {
	switch {
	case v.IsNil() && f.omitsZero():
		return f.zeroValue()
	case v == zero && (f.meaningOfZero(function, newRole) == absent || f.meaningOfZero(function, valueRole) == absent):
		return histories.Nil
	}
	return v
}

// expectedValue returns what a cas expected, given the value in its record.
func (f *file) expectedValue(v histories.Value) histories.Value {
	switch {
	case f.layout.explicit:
	case v.IsNil() && f.omitsZero() && !f.cols.recordHasRole(expectedRole) && f.holds(fact{test: wasWritten, value: f.zeroValue()}):
		return f.zeroValue()
	case v.IsNil() && f.mayOmitExpectedZero():
		switch f.layout.scopedMeaning("cas", f.cols.columnOf(expectedRole).name, zero) {
		case happened:
			return zero
		case 0:
			f.askAboutExpectedZero()
		}
	case v != zero || f.meaningOfZero("cas", expectedRole) == happened:
	case f.meaningOfZero("cas", expectedRole) == absent:
		return histories.Nil
	case !f.holds(fact{test: expectsNil}) && f.standsForNone(v):
		f.askAboutExpectedZero()
		return histories.Nil
	}
	return v
}

// mayOmitExpectedZero reports whether the present cas lacks its expected value, in a file of numbers that
// never writes false.
func (f *file) mayOmitExpectedZero() bool {
	c := f.cols
	isLeftOut := c.hasRole(expectedRole) && (f.isTable || !c.recordHasRole(expectedRole))
	return isLeftOut && f.omitsZero() && f.zeroValue() == zero && !f.holds(fact{test: spellsFalse, field: c.columnOf(foundRole).name})
}

// askAboutExpectedZero asks what a cas expects with a 0 that nobody wrote, in a file whose reads have
// another way to say that there is no value. With strict input it asks in any file.
func (f *file) askAboutExpectedZero() {
	c := f.cols
	if (!f.tellsZeroFromNone() && !f.Strict) || !c.hasRole(expectedRole) || f.hasQuestion("expected zero") {
		return
	}
	field := c.columnOf(expectedRole).name
	means := func(m meaning) Mapping {
		return Mapping{Words: map[string]string{scopedWord("cas", field, "0"): meaningNames[m]}}
	}
	f.addQuestion(&question{
		id: "expected zero", field: field, example: f.currentExample(), text: "it is not clear what a cas expects with 0, which nobody wrote",
		choices: []choice{{text: "it expects no value", Mapping: means(absent)}, {text: "it expects the number", Mapping: means(happened)}},
	})
}

// omitsZero reports whether a record that has no value has 0 or "", as with omitempty in Go. That
// matters only if a flag tells such a value from none. Otherwise nil serves for both.
func (f *file) omitsZero() bool {
	c := f.cols
	hasNull := !f.isTable && (c.recordHasRole(valueRole) || c.recordHasRole(newRole)) && c.get(valueRole).IsNil() && c.get(newRole).IsNil()
	return !f.layout.explicit && c.hasRole(foundRole) && !hasNull
}

// zeroValue returns 0, or "" if the clients write text.
func (f *file) zeroValue() histories.Value {
	if f.holds(fact{test: writesText}) {
		return histories.String("")
	}
	return zero
}
