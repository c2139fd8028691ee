package formats

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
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
	case function == finalReads || namedEvents[function] == nil:
		return function, histories.Nemesis
	}
	return function, histories.Cluster
}

// isMarker reports whether the record from which an event was begun is a marker.
func (f *file) isMarker(it *item) bool {
	if f.called.marker == "" || (f.KeepsFunctions && it.Process != nobody) {
		return false
	}
	return !isOfFaults(f.cols) || f.called.marker == finalReads // a record about a fault or a term may span it
}

// convertMarker completes the event of a marker. The marker of the final reads may lack a time, and
// then waits for the next operation.
func (f *file) convertMarker(it *item) (n int, err error) {
	it.F = f.called.marker
	it.Process = f.called.markerProcess
	clock := f.layout.clockRole()
	if it.F == finalReads && f.cols.get(clock).IsNil() {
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
func isUntimedFinalReads(rec record) bool {
	const maxFields = 5
	if len(rec.fields) > maxFields || wordOf(rec.get("f")) != finalReads || !isOwnEvent(rec) {
		return false
	}
	return !slices.ContainsFunc(rec.fields, func(field histories.Field) bool {
		return !slices.Contains([]string{"process", "type", "f"}, field.Name) && namedEvents[finalReads][field.Name].fits == nil
	})
}

// renameFinalReads gives such an event the field names of whole operations.
func renameFinalReads(l *layout, rec record) record {
	fields := slices.DeleteFunc(slices.Clone(rec.fields), func(field histories.Field) bool { return namedEvents[finalReads][field.Name].fits == nil })
	return record{rec.line, append(fields, textField(l.firstField("f"), finalReads))}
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
	l, _, err := detectLayout(f.layoutMapping(), operations, nil)
	if err != nil || !l.intervals || l.untimed {
		return
	}
	for i, rec := range f.raw {
		if isUntimedFinalReads(rec) {
			f.raw[i] = renameFinalReads(l, rec)
		}
	}
}
