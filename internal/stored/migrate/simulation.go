package migrate

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A stored simulation is compared with a new one that has the same seed. A case of "lab explore" keeps only a digest of its
// history, which cannot be upgraded. So this file works in the other direction, and says how earlier releases would have
// recorded the new simulation.

// RecordingsOf yields the history of a simulation in each form that some release has stored, the current one first.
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

// withRequestsAsValues returns a history in the form of run.json 1. There, the request for another leader is the value of
// the write until the answer replaces it.
func withRequestsAsValues(events []histories.Event) []histories.Event {
	events = slices.Clone(events)
	for i := range events {
		e := &events[i]
		request := slices.IndexFunc(e.Extra, func(f histories.Field) bool { return f.Name == "request" })
		if request < 0 {
			continue
		}
		if e.Value.IsNil() {
			e.Value = e.Extra[request].Value
		}
		e.Extra = slices.Concat(e.Extra[:request], e.Extra[request+1:])
	}
	return events
}

// IsCorrectedCause reports whether an anomaly whose cause is now found may have been stored with the cause stored, in the
// same history. The first releases did not see every push that was applied late, and gave some of them another cause.
func IsCorrectedCause(stored, found string) bool {
	return stored != "" && found == "applied out of order"
}
