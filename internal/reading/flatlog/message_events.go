package flatlog

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// A test of a queue may log each send as an invoke and a completion, but a delivery as one event, since its consumer
// asked for nothing. This file joins such events, so that each message has one line on each side.

// LineField has the number of each line, which orders the events of a log without times.
const LineField = "line number"

// hasEventsOfMessages reports whether some records are events with invokes, of which a delivery has none, or has a
// function that no model has.
func hasEventsOfMessages(m mapping.Mapping, records []split.Record) bool {
	f := findEventFields(m, records)
	if f.kind == "" || f.function == "" {
		return false
	}
	isInvoked := map[histories.Value]bool{}
	var stages cell.Memo[histories.Value, vocab.Stage]
	var hasSends, hasDeliveries bool
	for _, rec := range records {
		word := rec.Get(f.function)
		stage := stages.Get(word, func(v histories.Value) vocab.Stage { return vocab.StageOf(m.ModelFunction(v)) })
		isCall := m.MeaningOf(rec.Get(f.kind)) == vocab.Called
		isInvoked[word] = isInvoked[word] || isCall
		hasSends = hasSends || (stage == vocab.Sent && isCall)
		if stage == vocab.Delivered && !isCall && rec.Get(f.value).Kind() != histories.ListKind {
			hasDeliveries = hasDeliveries || !isInvoked[word] || !functions.Named(m.ModelFunction(word)).Known()
		}
	}
	return hasSends && hasDeliveries
}

// eventFields names the fields of events that joining them needs.
type eventFields struct{ kind, function, value, process, id string }

func findEventFields(m mapping.Mapping, records []split.Record) eventFields {
	names := split.FieldNames(records)
	field := func(role string) string { return m.BestNameForRole(role, names) }
	return eventFields{cmp.Or(layout.FieldsWithCalls(m, records)...), field("f"), field("value"), field("process"), field("id")}
}

// joinEvents returns a record for each operation, which has the fields of both its events. The type of the completion
// becomes its outcome. An operation that never completed has an unknown one.
func joinEvents(m mapping.Mapping, records []split.Record) (joined []split.Record) {
	f := findEventFields(m, records)
	open := map[[2]histories.Value]int{} // the index of each client's invoke in joined
	for _, rec := range records {
		meaning := m.EventMeaning(rec.Get(f.kind))
		fields := append(slices.Clone(rec.Fields), histories.Field{Name: LineField, Value: histories.Int(int64(rec.Line))})
		if meaning == 0 || split.IsOwnEvent(rec) {
			joined = append(joined, split.Record{Line: rec.Line, Fields: fields})
			continue
		}
		fields = slices.DeleteFunc(fields, func(field histories.Field) bool { return field.Name == f.kind || field.Value.IsNil() })
		outcome := map[histories.Type]string{histories.OK: "ok", histories.Fail: "fail"}[vocab.EventTypes[meaning]]
		fields = append(fields, textField("outcome", cmp.Or(outcome, "unknown")))
		caller := [2]histories.Value{rec.Get(f.process), rec.Get(f.id)}
		at, isOpen := open[caller]
		switch {
		case meaning == vocab.Called:
			open[caller] = len(joined)
		case isOpen && cmp.Or(rec.Get(f.function), joined[at].Get(f.function)) == joined[at].Get(f.function):
			fields = append(fields, joined[at].Fields...) // the first field with a name counts
			joined[at].Fields = nil
			delete(open, caller)
		}
		joined = append(joined, split.Record{Line: rec.Line, Fields: fields})
	}
	return slices.DeleteFunc(joined, func(rec split.Record) bool { return rec.Fields == nil })
}

// askAboutOrder offers each unused field of a fitting type as the time of a log that is ordered by its lines.
func (g *flatLog) askAboutOrder() {
	if g.times[0] != LineField {
		return
	}
	for _, c := range g.names {
		values := xslices.ConvertAll(g.lines, func(line Line) histories.Value { return line.Get(c) })
		if g.isFree(c) && gaps.Order.Fits(values) && len(slices.Compact(values)) > 1 {
			g.askAboutColumn(column{name: c}, g.lines[0], []mapping.Choice{gaps.Order.Choice(c)})
		}
	}
}
