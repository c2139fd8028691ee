package convert

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A marker is a record that stands among whole operations, but is an event about a fault, a leader or the final
// reads. Its function shows that, so it needs no client: {"op": "final-reads", "start": 40}.

// isMarker reports whether the record from which an event was begun is a marker.
func (f *file) isMarker(it *timeline.Item) bool {
	if f.called.marker == "" || (f.KeepsFunctions && it.Process != cell.Nobody) {
		return false
	}
	return !layout.IsOfFaults(f.cols) || f.called.marker == vocab.FinalReads // a record about a fault or a term may span it
}

// convertMarker completes the event of a marker. The marker of the final reads may lack a time, and
// then waits for the next operation.
func (f *file) convertMarker(it *timeline.Item) (n int, err error) {
	it.F = f.called.marker
	it.Process = f.called.markerProcess
	clock := f.layout.ClockRole()
	if it.F == vocab.FinalReads && f.cols.Get(clock).IsNil() {
		f.awaitsFinalReads = true
		f.finalReadsEvent = *it
		f.finalReadsEvent.Type = histories.Info
		f.finalReadsEvent.Extra = f.markerFields()
		return 0, nil
	}
	at, err := f.requiredStamp(clock)
	if err != nil {
		return 0, err
	}
	return f.eventInRow(at, at)
}

// placeFinalReads passes on a marker without a time, just before an operation that was called at a time. Earlier
// records must not become final reads, so it also comes after all of their calls.
func (f *file) placeFinalReads(call int64) error {
	previous := f.latestCall
	f.latestCall = max(previous, call)
	if !f.awaitsFinalReads {
		return nil
	}
	f.awaitsFinalReads = false
	f.finalReadsEvent.Time = max(call, previous+1)
	return f.forwardEvent(&f.finalReadsEvent)
}

// isUntimedFinalReads reports whether a record is the event final-reads as the manual shows it, without a time.
func isUntimedFinalReads(rec split.Record) bool {
	const maxFields = 5
	if len(rec.Fields) > maxFields || cell.Word(rec.Get("f")) != vocab.FinalReads || !split.IsOwnEvent(rec) {
		return false
	}
	return !slices.ContainsFunc(rec.Fields, func(field histories.Field) bool {
		return !slices.Contains([]string{"process", "type", "f"}, field.Name) && vocab.NamedEvents[vocab.FinalReads][field.Name].Fits == nil
	})
}

// renameFinalReads gives such an event the field names of whole operations.
func renameFinalReads(l *layout.Layout, rec split.Record) split.Record {
	fields := slices.DeleteFunc(slices.Clone(rec.Fields), func(field histories.Field) bool { return vocab.NamedEvents[vocab.FinalReads][field.Name].Fits == nil })
	return split.Record{Line: rec.Line, Fields: append(fields, histories.Field{Name: l.FirstField("f"), Value: histories.String(vocab.FinalReads)})}
}

// adoptFinalReads renames the events final-reads among the first records, if the others are whole operations.
func (f *file) adoptFinalReads() {
	if !slices.ContainsFunc(f.raw, isUntimedFinalReads) {
		return
	}
	operations := slices.DeleteFunc(slices.Clone(f.raw), isUntimedFinalReads)
	if len(operations) == 0 {
		return
	}
	l, _, err := layout.Detect(f.layoutMapping(), operations, nil)
	if err != nil || !l.Intervals || l.Untimed {
		return
	}
	for i, rec := range f.raw {
		if isUntimedFinalReads(rec) {
			f.raw[i] = renameFinalReads(l, rec)
		}
	}
}
