package convert

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file reads the additional fields that relate operations to leaders.

// mattersForRegisters reports whether package histories looks at an additional field of a read or a write.
func mattersForRegisters(f histories.Field) bool {
	return f == finalMark || f.Name == vocab.ShardField || histories.IsRoleAnswerField(f.Name)
}

// acceptShards removes the field shard from the list of fields without a role, if leaders lead its
// values. Where operations have no keys, it may still be their key.
func (r *reading) acceptShards(h *histories.History) {
	if !h.HasShards() || (h.Keys[0].IsNil() && len(h.Data.StepKeys()) == 0) {
		return
	}
	r.forgetIdleFields(func(name string) bool { return name == vocab.ShardField })
}

// convertEarliest converts the field earliest of an event as its time was converted. A value that does not fit
// the file's clock stays as it is, and counts nanoseconds since the start.
func (f *file) convertEarliest(it *timeline.Item, clock layout.Role) {
	i := slices.IndexFunc(it.Extra, func(x histories.Field) bool { return x.Name == vocab.EarliestField })
	if i < 0 || it.Time == histories.UnknownTime {
		return
	}
	s, err := cell.ParseStamp(it.Extra[i].Value, f.layout.Units[clock])
	if err != nil || !s.Known {
		return
	}
	n, err := f.stampToNanoseconds(s)
	if sinceOrigin := n - f.clock.origin; err == nil && sinceOrigin <= it.Time && (f.clock.origin <= 0 || n > f.clock.origin/2) {
		it.Extra[i].Value = histories.Int(max(0, sinceOrigin))
	}
}

// minTermLength tells a row "leads" that spans a term from one that only spans the question to a node.
const minTermLength = int64(time.Second)

// eventInRow converts a record such as "leads" in a file whose other records are whole operations. It is one event, and not a call and a
// return. Only if it spans a term does the node also claim the lead at its end.
func (f *file) eventInRow(from, to cell.Stamp) (n int, err error) {
	first := &f.now[0]
	last := &f.now[1]
	first.Type = histories.Info
	first.Extra = f.markerFields()
	*last = *first
	if err := cmp.Or(f.setTime(first, from), f.setTime(last, to)); err != nil {
		return 0, err
	}
	f.convertEarliest(first, f.layout.ClockRole())
	if first.F != "leads" || last.Time-first.Time < minTermLength {
		return 1, nil
	}
	last.Extra = first.Extra
	return 2, nil
}

// markerFields returns the additional fields that checks read in the present record, which is no operation.
func (f *file) markerFields() (fields []histories.Field) {
	for _, col := range f.cols.InTurn[:f.cols.Filled] {
		if _, isRead := vocab.FieldsOfEvent(f.now[0].F)[vocab.Fold(col.Name)]; isRead && !col.Value.IsNil() {
			fields = append(fields, histories.Field{Name: vocab.Fold(col.Name), Value: col.Value})
		} else if col.Idle && !col.Value.IsNil() {
			f.IdleField(col.Name)
		}
	}
	return fields
}

// namesAssumptions reports whether an event "guarantees" names some assumptions, and nothing else.
func namesAssumptions(e *histories.Event) bool {
	names := (&histories.History{Faults: []histories.Event{*e}}).Guarantees()
	isUnknown := func(name string) bool { return !slices.Contains(lexicon.Assumptions(), name) }
	return len(names) > 0 && !slices.ContainsFunc(names, isUnknown)
}

// hasEvent reports whether a history has an event with a function, besides its operations.
func hasEvent(h *histories.History, function string) bool {
	return slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return e.F == function })
}
