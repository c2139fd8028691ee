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

// Some logs have an invoke and a completion for each request, and yet are no operations of a model. A consumer of a queue
// may log a delivery as one event, since it asked for nothing, and a grant of a lock may have a token or a lease. This
// file joins such events, so that each request has one line.

const (
	// LineField has the number of each line, which orders the events of a log without times.
	LineField = "line number"
	// completionField has the time at which a request for a lock ended.
	completionField = "its completion"
)

// eventFields names the fields that joining events needs. Some may be "".
type eventFields struct {
	mapping.Mapping
	kind, function, value, process, id, time string
	// areOfLocks is set if a joined line needs the times of both its events.
	areOfLocks bool
	// counters has the fields with a new number in each request for a lock. They rise like tokens, but a client knows
	// them before it has the lock.
	counters []string
}

// findEventsToJoin returns the fields of events that may be a flat log once they are joined.
func findEventsToJoin(m mapping.Mapping, records []split.Record) (f eventFields, ok bool) {
	kind := cmp.Or(layout.FieldsWithCalls(m, records)...)
	if kind == "" {
		return f, false
	}
	names := split.FieldNames(records)
	field := func(role string) string { return m.BestNameForRole(role, names) }
	f = eventFields{Mapping: m, kind: kind, function: field("f"), value: field("value"), process: field("process"), id: field("id"), time: field("time")}
	isAcquire := func(rec split.Record) bool { return f.isCall(rec) && m.ModelFunction(rec.Get(f.function)) == "acquire" }
	hasFurtherFields := slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(layout.EventRoles, name) })
	if f.time != "" && hasFurtherFields {
		acquires := xslices.Filter(records, isAcquire)
		f.areOfLocks = len(acquires) > 0
		f.counters = vocab.FilterNames(names, func(name string) bool {
			hasRole := slices.ContainsFunc(mapping.AllRoles(), func(role string) bool { return field(role) == name })
			isNeeded := hasRole || vocab.NamesLease(name)
			values := split.ValuesIn(acquires, name)
			return !isNeeded && len(values) > 1 && cell.IsNumber(values[0]) && len(slices.Compact(values)) == len(values)
		})
	}
	return f, f.areOfLocks || f.haveLooseDeliveries(records)
}

func (f *eventFields) isCall(rec split.Record) bool {
	return f.MeaningOf(rec.Get(f.kind)) == vocab.Called
}

// haveLooseDeliveries reports whether some sends have invokes, while a delivery has none, or has a function that no model has.
func (f *eventFields) haveLooseDeliveries(records []split.Record) bool {
	isInvoked := map[histories.Value]bool{}
	var stages cell.Memo[histories.Value, vocab.Stage]
	var hasSends, hasDeliveries bool
	for _, rec := range records {
		word := rec.Get(f.function)
		stage := stages.Get(word, func(v histories.Value) vocab.Stage { return vocab.StageOf(f.ModelFunction(v)) })
		if stage == 0 {
			continue
		}
		isCall := f.isCall(rec)
		isInvoked[word] = isInvoked[word] || isCall
		hasSends = hasSends || (stage == vocab.Sent && isCall)
		if stage == vocab.Delivered && !isCall && rec.Get(f.value).Kind() != histories.ListKind {
			hasDeliveries = hasDeliveries || !isInvoked[word] || !functions.Named(f.ModelFunction(word)).Known()
		}
	}
	return hasSends && hasDeliveries
}

// An eventJoiner joins the events of one file.
type eventJoiner struct {
	eventFields
	open map[[2]histories.Value]openCall // by client and id
}

type openCall struct {
	split.Record
	index int // among the lines
}

// join returns the record for the line with some index. For a completion, that has the fields of its invoke too, and
// invoke is the index of the line that it replaces. Otherwise invoke is -1. The type of the completion becomes the outcome.
// An operation that never completes keeps an unknown one.
func (f *eventJoiner) join(rec split.Record, index int) (joined split.Record, invoke int) {
	meaning := f.EventMeaning(rec.Get(f.kind))
	joined = split.Record{Line: rec.Line, Fields: f.withTimes(rec, meaning)}
	if meaning == 0 || split.IsOwnEvent(rec) {
		return joined, -1
	}
	joined.Fields = slices.DeleteFunc(joined.Fields, func(field histories.Field) bool { return field.Name == f.kind || field.Value.IsNil() })
	outcome := "unknown"
	if t := vocab.EventTypes[meaning]; t == histories.OK || t == histories.Fail {
		outcome = t.String()
	}
	joined.Fields = append(joined.Fields, textField("outcome", outcome))
	caller := [2]histories.Value{rec.Get(f.process), rec.Get(f.id)}
	call, isOpen := f.open[caller]
	switch {
	case meaning == vocab.Called:
		f.open[caller] = openCall{joined, index}
	case isOpen && cmp.Or(rec.Get(f.function), call.Get(f.function)) == call.Get(f.function):
		isRepeated := func(field histories.Field) bool { return !joined.Get(field.Name).IsNil() }
		joined.Fields = append(joined.Fields, slices.DeleteFunc(call.Fields, isRepeated)...)
		delete(f.open, caller)
		return joined, call.index
	}
	return joined, -1
}

// withTimes returns the fields of an event, with those that place it in its joined line. A request for a lock keeps
// the time of its invoke.
func (f *eventFields) withTimes(rec split.Record, meaning vocab.Meaning) []histories.Field {
	fields := slices.DeleteFunc(slices.Clone(rec.Fields), func(field histories.Field) bool { return slices.Contains(f.counters, field.Name) })
	switch {
	case !f.areOfLocks:
		return append(fields, histories.Field{Name: LineField, Value: histories.Int(int64(rec.Line))})
	case meaning == 0 || meaning == vocab.Called || split.IsOwnEvent(rec):
		return fields
	case meaning != vocab.Uncertain:
		fields = append(fields, histories.Field{Name: completionField, Value: rec.Get(f.time)})
	}
	return slices.DeleteFunc(fields, func(field histories.Field) bool { return field.Name == f.time })
}

// askAboutOrder offers each unused field of a fitting type as the time of a log that is ordered by its lines.
func (g *flatLog) askAboutOrder() {
	if g.times[0] != LineField {
		return
	}
	for _, name := range vocab.FilterNames(g.names, g.isFree) {
		values := xslices.ConvertAll(g.lines, func(line *Line) histories.Value { return line.Get(name) })
		if gaps.Order.Fits(values) && len(slices.Compact(values)) > 1 {
			g.askAboutColumn(column{name: name}, g.lines[0], []mapping.Choice{gaps.Order.Choice(name)})
		}
	}
}
