package convert

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A marker is a record that stands among whole operations, but is an event about a fault, a leader or the final
// reads. Its function shows that, so it needs no client: {"op": "final-reads", "start": 40}.

// markerOf returns the event that a word stands for, and the process that records such events. It returns "" if
// the word may be the function of an operation.
func markerOf(word string) (function string, process histories.Process) {
	function = strings.Join(lexicon.Words(word), "-")
	switch {
	case function == "start" || function == "stop" || function == "recover" || fieldsOfEvent(function) == nil:
		return "", histories.Process{}
	case function == FinalReads || namedEvents[function] == nil:
		return function, histories.Nemesis
	}
	return function, histories.Cluster
}

// isMarker reports whether the record from which an event was begun is a marker.
func (f *file) isMarker(it *timeline.Item) bool {
	if f.called.marker == "" || (f.KeepsFunctions && it.Process != cell.Nobody) {
		return false
	}
	return !layout.IsOfFaults(f.cols) || f.called.marker == FinalReads // a record about a fault or a term may span it
}

// convertMarker completes the event of a marker. The marker of the final reads may lack a time, and
// then waits for the next operation.
func (f *file) convertMarker(it *timeline.Item) (n int, err error) {
	it.F = f.called.marker
	it.Process = f.called.markerProcess
	clock := f.layout.ClockRole()
	if it.F == FinalReads && f.cols.Get(clock).IsNil() {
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
	if len(rec.Fields) > maxFields || cell.Word(rec.Get("f")) != FinalReads || !split.IsOwnEvent(rec) {
		return false
	}
	return !slices.ContainsFunc(rec.Fields, func(field histories.Field) bool {
		return !slices.Contains([]string{"process", "type", "f"}, field.Name) && namedEvents[FinalReads][field.Name].fits == nil
	})
}

// renameFinalReads gives such an event the field names of whole operations.
func renameFinalReads(l *layout.Layout, rec split.Record) split.Record {
	fields := slices.DeleteFunc(slices.Clone(rec.Fields), func(field histories.Field) bool { return namedEvents[FinalReads][field.Name].fits == nil })
	return split.Record{Line: rec.Line, Fields: append(fields, textField(l.FirstField("f"), FinalReads))}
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
