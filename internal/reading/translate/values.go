package translate

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Programs write "no value" in many ways: as null, "", 0 or NotFound, or by leaving the field out. Some also leave out a
// value that is 0 or "". values tells these cases apart.
type values struct {
	*output
	survey
	// readZero is what a read of 0 found, and expectedZero is what a cas from 0 expected: 0 or nil.
	readZero, expectedZero histories.Value
	// omitted is what a line has if it lacks its value, as with omitempty in Go. That matters only if a flag tells such a
	// value from none. Otherwise nil serves for both.
	omitted histories.Value
	// isZeroNone is set if the mapping says that 0 is no value even in a write.
	isZeroNone bool
	// appendsText is set if lines with whole operations append to texts, and not to lists.
	appendsText bool
	isAbsent    func(histories.Value) bool
}

func newValues(o *output, s survey) *values {
	v := &values{output: o, survey: s, readZero: cell.Zero, expectedZero: cell.Zero}
	v.isAbsent = cell.Memoized(v.standsForNone)
	if o.HasOwnNames {
		return v
	}
	v.appendsText = s.functions["append"] && !s.hasLists && !o.HasCalls
	if o.Has(vocab.Found) {
		v.omitted = cell.Zero
		if s.writesText {
			v.omitted = emptyText
		}
	}
	if s.functions["write"] || s.functions["cas"] {
		v.decideZero()
	}
	return v
}

// decideZero takes 0 for no value if nobody wrote it and the file has no other way to say so: Go returns it for a missing
// key. If somebody did write it, it may be either.
func (v *values) decideZero() {
	hasOtherWay := v.readsNil || v.Has(vocab.Found) || v.Has(vocab.Missing)
	if r := v.readOfZero; r.Function != nil {
		stated := v.meaningOfZero("read", r.Result)
		v.isZeroNone = stated == vocab.Absent
		switch {
		case v.isZeroNone:
			v.readZero = histories.Nil
		case stated != 0 || hasOtherWay:
		case v.isAbsent(cell.Zero):
			v.readZero = histories.Nil
		case v.Plan.Initial.IsNil():
			v.askAboutZero(r, "it is not clear whether a read returns 0 for a key without a value", r.Result,
				zeroChoice{"0 is only ever a value that was written", vocab.Happened, mapping.Plausible}, zeroChoice{"0 also stands for no value", vocab.Absent, mapping.Excuse})
		}
	}
	expected := v.Fields[vocab.Expected]
	switch stated := v.meaningOfZero("cas", expected); {
	case stated == vocab.Happened:
	case stated == vocab.Absent || v.isZeroNone:
		v.expectedZero = histories.Nil
	case (v.casFromZero.Function != nil || len(v.Returns) > 0) && !v.expectsNil && v.isAbsent(cell.Zero):
		v.expectedZero = histories.Nil
		if hasOtherWay && v.casFromZero.Function != nil && len(expected) > 0 {
			v.askAboutZero(v.casFromZero, "it is not clear what a cas expects with 0, which nobody wrote", expected,
				zeroChoice{"it expects no value", vocab.Absent, mapping.Plausible}, zeroChoice{"it expects the number", vocab.Happened, mapping.Plausible})
		}
	}
}

// meaningOfZero returns what the mapping says about a 0 in a field, or 0.
func (v *values) meaningOfZero(function string, field table.Field) (stated vocab.Meaning) {
	for _, c := range field {
		stated = max(stated, v.ScopedMeaning(function, c.Name, cell.Zero))
	}
	return stated
}

type zeroChoice struct {
	text    string
	meaning vocab.Meaning
	support mapping.Support
}

func (v *values) askAboutZero(r plan.Request, text string, field table.Field, choices ...zeroChoice) {
	_, i := field.Find(r.Last())
	q := &mapping.Question{ID: "zero in " + r.Name, Text: text, Field: field[i].Name, Row: r.Last()}
	for _, c := range choices {
		word := mapping.WithWord(mapping.ScopedWord(r.Name, q.Field, "0"), vocab.MeaningNames[c.meaning])
		q.Choices = append(q.Choices, mapping.Choice{Text: c.text, Mapping: word, Support: c.support})
	}
	v.Ask(q)
}

func looksAbsent(x histories.Value) bool {
	text, isText := x.AsString()
	return (isText && vocab.IsAbsence(text)) || x == cell.EmptyMap
}

// standsForNone reports whether a value such as "" means no value: no client wrote it, and it is not the initial value.
func (v *values) standsForNone(x histories.Value) bool {
	if x == v.Plan.Initial || v.wasWritten[x] {
		return false
	}
	v.Describe("%s is read as no value", x.EDN())
	return true
}

// present returns nil for a text that stands for no value.
func (v *values) present(x histories.Value) histories.Value {
	if looksAbsent(x) && v.isAbsent(x) {
		return histories.Nil
	}
	return x
}

// written returns what a change wrote, given the value in its line.
func (v *values) written(x histories.Value) histories.Value {
	if v.isZeroNone && x == cell.Zero {
		return histories.Nil
	}
	return cmp.Or(x, v.omitted)
}

// expected returns what a cas expected, given the value in its line.
func (v *values) expected(x histories.Value) histories.Value {
	switch {
	case x == cell.Zero:
		return v.expectedZero
	case x.IsNil() && v.wasWritten[v.omitted]:
		return v.omitted
	}
	return x
}

// read returns what a read found, given its result.
func (v *values) read(r plan.Request, x histories.Value) histories.Value {
	switch {
	case x == cell.Zero:
		return v.readZero
	case x.IsNil() && cell.IsSet(v.Get(r, vocab.Found)):
		return v.omitted
	}
	return x
}

// withVersion returns the value that a key had with a version. Stores expect the version 0 for a key without a value.
func (v *values) withVersion(key histories.Value, version int64) (value histories.Value, isKnown bool) {
	value, isKnown = v.valueOf[keyVersion{key, version}]
	isFirst := version == 0 && v.Plan.Initial.IsNil()
	return value, value != ambiguous && (isKnown || isFirst)
}

// normalize turns texts such as NotFound into nil. A table has no types, so where text is appended, numbers become text too.
func (v *values) normalize(op *operation) {
	if v.HasOwnNames {
		return
	}
	isEcho := op.result == op.argument
	if op.f == "cas" {
		if expected, replacement, ok := op.argument.AsPair(); ok && v.present(expected) != expected {
			op.argument = histories.List(histories.Nil, replacement)
		}
	}
	op.argument = v.normalized(op.argument)
	if isEcho {
		op.result = op.argument
	} else {
		op.result = v.normalized(op.result)
	}
}

func (v *values) normalized(x histories.Value) histories.Value {
	if v.appendsText && cell.IsNumber(x) {
		return histories.String(x.String())
	}
	return v.present(x)
}
