package translate

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A marker is a line about a fault, a leader or the final reads, such as {"op": "final-reads", "start": 40}.

// minTermLength tells a row "leads" that spans a term from one that only spans the question to a node.
const minTermLength = int64(time.Second)

func translateMarkers(o *output) error {
	extras := newExtras(o.Plan, true)
	for i, r := range o.Requests {
		if !r.IsMarker() {
			continue
		}
		if o.IsUntimed {
			o.Note("faults and leaders are left out, since they need real time")
			continue
		}
		at, err := o.spanOfMarker(i)
		if err != nil {
			return err
		}
		e, err := o.markerEvent(r, extras)
		if err != nil {
			return err
		}
		e.Time = at.Call
		if err := o.addEvent(r, e); err != nil {
			return err
		}
		if spansTerm := e.F == "leads" && at.Return-at.Call >= minTermLength; spansTerm {
			e.Time = at.Return
			if err := o.addEvent(r, e); err != nil {
				return err
			}
		}
	}
	return nil
}

// spanOfMarker returns the time of the request with some index. Only the marker of the final reads may lack one.
func (o *output) spanOfMarker(index int) (plan.Span, error) {
	r := o.Requests[index]
	// An event that was pasted from another format may have its time in another unit, or from another origin.
	calls := o.Fields[vocab.Call]
	hasOtherTime := o.HasTime(r) && len(calls) > 0 && r.In(calls).IsNil() && o.Get(r, vocab.Return).IsNil()
	if hasOtherTime && o.Table.FileOf(calls[0].First) == o.Table.FileOf(int(r.Call)) {
		return plan.Span{}, o.errorAt(r, "expected the time of this line in the field %s, as the operations have it, found none", calls[0].Name)
	}
	if o.isByFile || o.HasTime(r) || r.Name != vocab.FinalReads {
		return o.span(r)
	}
	// It stands just before the next operation. Earlier records must not become final reads, so it is also after their calls.
	later := o.Requests[index:]
	next := slices.IndexFunc(later, isOperation)
	if next < 0 || o.fileOf(later[next]) != o.fileOf(r) {
		clock := slices.Concat(o.Fields[vocab.Call], o.Fields[vocab.Time], o.Fields[vocab.Return])[0].Name
		return plan.Span{}, o.errorAt(r, "expected the final reads after this line, found none; put it before them, or give it a time in the field %s", clock)
	}
	at := o.Clock.Starts[later[next].Call]
	for _, earlier := range o.Requests[:index] {
		if !earlier.IsMarker() && o.fileOf(earlier) == o.fileOf(r) {
			at = max(at, o.Clock.Starts[earlier.Call]+1)
		}
	}
	return plan.Span{Call: at, Return: at}, nil
}

// markerEvent returns the event of a marker, without its time.
func (o *output) markerEvent(r plan.Request, extras extras) (e histories.Event, err error) {
	row := int(r.Call)
	e = histories.Event{
		Process: r.Source, F: r.Name, Key: o.keyAt(row), Value: o.Fields[vocab.Value].At(row),
		Node: cell.Word(o.Get(r, vocab.Node)), Path: cell.Word(o.Get(r, vocab.Path)), Error: errorText(o.Get(r, vocab.Error)),
	}
	if o.HasCalls {
		e.Type = vocab.EventTypes[vocab.Meanings[cell.Word(o.Get(r, vocab.Type))]]
	}
	read := vocab.FieldsOfEvent(e.F)
	for _, c := range o.Table.ColumnsOf(row) {
		field := histories.Field{Name: c.Name, Value: c.At(row)}
		if folded := vocab.Fold(c.Name); read[folded].Fits != nil {
			field.Name = folded
		} else if read[vocab.EpochField].Fits != nil && o.Fields[vocab.Epoch].Has(c) {
			field.Name = vocab.EpochField
		}
		if field.Name == vocab.EarliestField {
			field.Value = o.parseEarliest(field.Value)
		}
		isRead := read[field.Name].Fits != nil && !field.Value.IsNil()
		if isRead || (o.HasCalls && extras.isKept[c]) {
			e.Extra = append(e.Extra, field)
		}
	}
	e.Version, err = o.versionOf(r, o.Get(r, vocab.Version))
	return e, err
}

// parseEarliest converts a time to nanoseconds, if it is one.
func (o *output) parseEarliest(v histories.Value) histories.Value {
	if t, ok := o.ParseTime(v); ok && o.Clock.IsSet {
		return histories.Int(t)
	}
	return v
}

// keyAt returns the key in a row, with its scope. An empty text is no key.
func (o *output) keyAt(row int) histories.Value {
	key := o.Fields[vocab.Key].At(row)
	if key == emptyText && !o.HasOwnNames {
		return histories.Nil
	}
	if o.Has(vocab.Scope) && !key.IsNil() {
		return histories.List(o.Fields[vocab.Scope].At(row), key)
	}
	return key
}

// versionOf converts the version of a request. Stores answer -1 for a key that has none.
func (o *output) versionOf(r plan.Request, v histories.Value) (histories.Version, error) {
	n, isNumber := cell.AsNumber(cell.Whole(v)).AsInt()
	switch {
	case isNumber && n >= 0:
		return histories.At(n), nil
	case n == histories.UnknownVersion || cell.Word(v) == "":
		return histories.Version{}, nil
	}
	return histories.Version{}, o.errorAt(r, "expected a version from 0 in the field %s, found %.40q", o.Fields[vocab.Version], cell.Word(v))
}

// errorText returns what the field of an error says, or "" if it says that there was none.
func errorText(failure histories.Value) string {
	if failure.IsNil() || cell.IsSuccess(failure) {
		return ""
	}
	return cell.Word(failure)
}
