package migrate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// timedOutRequest is a request for another leader whose client got no answer.
type timedOutRequest struct {
	invoke *histories.Event
	leader int64
	// failure is the index of the event that leadership.Merge added to complete it.
	failure int
}

// withCommitsOfTimedOutRequests returns a history as releases up to bb4cd254 merged it. They let a request that had timed
// out complete with the first later change to the leader that it asked for. Now the request fails, and the change is a
// write by the system.
func withCommitsOfTimedOutRequests(events []histories.Event) []histories.Event {
	requests := timedOutRequests(events)
	events = slices.Clone(events)
	dropped := map[int]bool{}
	for i := 0; i+1 < len(events) && len(requests) > 0; i++ {
		invoke := &events[i]
		value, isOfSystem := invoke.Value.AsString()
		if invoke.Type != histories.Invoke || invoke.F != "write" || !isOfSystem {
			continue
		}
		n := slices.IndexFunc(requests, func(r timedOutRequest) bool {
			return r.invoke.Key == invoke.Key && r.invoke.Time <= invoke.Time && strings.HasPrefix(value, fmt.Sprintf("b%d/", r.leader))
		})
		if n < 0 {
			continue
		}
		events[i+1].Process = requests[n].invoke.Process // a write by the system completes at once
		dropped[i] = true
		dropped[requests[n].failure] = true
		requests = slices.Delete(requests, n, n+1)
	}
	var kept []histories.Event
	for i := range events {
		if !dropped[i] {
			kept = append(kept, events[i])
		}
	}
	return kept
}

// timedOutRequests returns them in the order in which they were sent. Unlike a failure that a client recorded, the
// one that ends such a request does not repeat its target.
func timedOutRequests(events []histories.Event) (requests []timedOutRequest) {
	invokes := map[histories.Process]*histories.Event{}
	for i := range events {
		e := &events[i]
		if e.Type == histories.Invoke {
			invokes[e.Process] = e
		}
		invoke := invokes[e.Process]
		if e.Type == histories.Fail && invoke != nil && targetOf(invoke) != 0 && targetOf(e) == 0 {
			requests = append(requests, timedOutRequest{invoke: invoke, leader: targetOf(invoke), failure: i})
		}
	}
	return requests
}

// targetOf returns the leader that an event asks for, or 0.
func targetOf(e *histories.Event) int64 {
	leader, _ := xslices.Find(e.Extra, func(f histories.Field) bool { return f.Name == "target" }).Value.AsInt()
	return leader
}
