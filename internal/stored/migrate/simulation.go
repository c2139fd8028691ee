package migrate

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A simulation with the same seed gives the same history, so a stored one can be verified by running it again. But a case
// of "lab explore" keeps only a digest of its history, and a digest cannot be upgraded. So this file works in the other
// direction: it converts the new history into the forms in which earlier releases would have recorded it. The caller
// compares the digest of each form with the stored one.

// RecordingsOf yields the history of a simulation in each form that some release has stored, the current one first.
// There are four forms, since earlier releases differ from this one in two independent ways: see withRequestsAsValues
// and withCommitsOfTimedOutRequests.
func RecordingsOf(events []histories.Event) iter.Seq[[]histories.Event] {
	return func(yield func([]histories.Event) bool) {
		if !yield(events) || !yield(withRequestsAsValues(events)) {
			return
		}
		merged := withCommitsOfTimedOutRequests(events)
		if yield(merged) {
			yield(withRequestsAsValues(merged))
		}
	}
}

// withRequestsAsValues returns a history as it was recorded in the runs whose run.json has format 1.
//
// A client that asks for another leader of a partition records that as a write. What it writes, the new leader with its
// epoch, is known only from the response. So today the invocation has no value, and the field "request" says what was
// asked for. The old form has no such field. Instead, the request is the value of each event that has no other.
func withRequestsAsValues(events []histories.Event) []histories.Event {
	events = slices.Clone(events)
	for i := range events {
		e := &events[i]
		requestIndex := slices.IndexFunc(e.Extra, func(f histories.Field) bool { return f.Name == "request" })
		if requestIndex < 0 {
			continue
		}
		if e.Value.IsNil() {
			e.Value = e.Extra[requestIndex].Value
		}
		e.Extra = slices.Concat(e.Extra[:requestIndex], e.Extra[requestIndex+1:])
	}
	return events
}

// IsCorrectedCause reports whether two causes of one anomaly differ only because stalemate was corrected. stored is the
// cause that an earlier release stored, and found is the cause that this release finds in the same history.
//
// The first releases did not notice every update from the controller that a broker applied late, and gave some of the
// resulting anomalies another cause. So "applied out of order" may replace any stored cause.
func IsCorrectedCause(stored, found string) bool {
	return stored != "" && found == "applied out of order"
}
