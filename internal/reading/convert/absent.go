package convert

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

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
	if !r.valueKinds.blanks || !it.Process.IsClient() {
		return
	}
	present := func(v histories.Value) histories.Value {
		if text, ok := v.AsString(); ok && vocab.IsAbsence(text) && r.absences.StandsForNone(v) {
			return histories.Nil
		}
		if v.Kind() == histories.IntKind && r.Intervals && r.valueKinds.appends && !r.valueKinds.lists {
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
