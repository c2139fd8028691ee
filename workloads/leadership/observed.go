package leadership

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Observed returns the changes that clients saw, for systems that cannot report what they
// committed: each leader in an epoch that was returned by a read or a write. A change
// counts as committed by the time at which a client first received it, or a later epoch
// of the same partition.
//
// That is never too early, so no read is wrongly found stale. It may be too late, so a
// lag measured with it is a lower bound, and the order in which changes were seen does
// not prove their order: a change may have happened as early as the request for the last
// acknowledged change of the same partition before it. A change that no client received
// is missing, and a torn read is not a change.
func Observed(events []histories.Event) []protocol.Change {
	events = withoutTornReads(events, nil)
	seen := map[string]protocol.Change{}
	invoked := map[int]int64{}              // the last one by process
	requested := map[string]time.Duration{} // when each acknowledged change was requested
	for i := range events {
		e := &events[i]
		if e.Type == histories.Invoke {
			invoked[e.Process.Client] = e.Time
			continue
		}
		if e.Type != histories.OK || !e.Process.IsClient() || e.F != "read" && e.F != "write" {
			continue
		}
		key, _ := e.Key.AsString()
		text, _ := e.Value.AsString()
		leader, epoch, ok := ParseText(text)
		partition, err := protocol.ParsePartition(key)
		if !ok || err != nil || epoch < 0 {
			continue // the node knew of no leader
		}
		if _, told := seen[id(key, text)]; !told {
			seen[id(key, text)] = protocol.Change{Partition: partition, Leader: leader, Epoch: epoch, At: time.Duration(e.Time)}
		}
		if e.F == "write" {
			requested[id(key, text)] = time.Duration(invoked[e.Process.Client])
		}
	}
	changes := slices.SortedFunc(maps.Values(seen), func(a, b protocol.Change) int {
		return cmp.Or(a.Partition.Compare(b.Partition), cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Leader, b.Leader))
	})
	for i := len(changes) - 2; i >= 0; i-- {
		if changes[i].Partition == changes[i+1].Partition {
			changes[i].At = min(changes[i].At, changes[i+1].At)
		}
	}
	var since, latest time.Duration // requests for changes of earlier epochs, and of those up to now
	for i := range changes {
		c := &changes[i]
		switch {
		case i == 0 || c.Partition != changes[i-1].Partition:
			since, latest = 0, 0
		case c.Epoch > changes[i-1].Epoch:
			since = latest
		}
		c.Order, c.Early = int64(i), max(0, c.At-since)
		latest = max(latest, requested[id(c.Partition.String(), Text(c.Leader, c.Epoch))])
	}
	return changes
}

// SoFar completes the history of a run that is still in progress with the changes that clients
// saw. A violation in it remains one when the run is over and Merge knows all changes: each of
// them is allowed at least as much time here.
func SoFar(events []histories.Event) []histories.Event {
	open := map[int]*histories.Event{} // requests for another leader without an answer, by process
	for i := range events {
		if e := &events[i]; e.Type == histories.Invoke && e.F == "write" {
			open[e.Process.Client] = e
		} else {
			delete(open, e.Process.Client)
		}
	}
	changes := Observed(events)
	for i := range changes {
		c := &changes[i]
		for _, request := range open {
			// The answer may show that this request made the change. Then it counts as committed
			// only when that answer arrives.
			if key, _ := request.Key.AsString(); key == c.Partition.String() && request.Time <= int64(c.At) {
				end := time.Duration(events[len(events)-1].Time)
				c.At, c.Early = end, c.Early+end-c.At
				break
			}
		}
	}
	return Merge(events, changes)
}
