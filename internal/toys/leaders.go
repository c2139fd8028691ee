package toys

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
)

// recordControllers makes the history say when a controller becomes active and when it
// resigns. The times are exact, and the simulation is not affected.
func (k *Cluster) recordControllers() {
	newest := int32(-1)
	leading := map[node.ID]bool{}
	k.OnTrace(func(id node.ID, t node.Trace) {
		if (t.What == push.TraceElected || t.What == "active") && t.Epoch > newest {
			newest = t.Epoch
			leading[id] = true
			k.Record(histories.Leads(string(id), histories.At(int64(t.Epoch)), histories.UnknownTime))
		}
	})
	k.OnTurn(func(id node.ID, m node.Machine) {
		if leading[id] && !isActive(m) {
			delete(leading, id)
			k.Record(histories.Resigns(string(id), histories.UnknownTime))
		}
	})
}

// isActive reports whether a node takes itself for the active controller.
func isActive(m node.Machine) (active bool) {
	switch c := m.(type) {
	case *push.Controller:
		_, active = c.Active()
	case *kraft.Controller:
		active = c.Active()
	}
	return active
}

// HistoryWithLeaders returns the history so far. It says which controllers led, and with ofPartitions also which
// brokers did.
func (k *Cluster) HistoryWithLeaders(ofPartitions bool) ([]histories.Event, error) {
	if !ofPartitions {
		return k.History(), nil
	}
	truth, err := k.Truth()
	return withPartitionLeaders(k.History(), truth), err
}

// withPartitionLeaders adds to a history who led each partition.
func withPartitionLeaders(events []histories.Event, truth []protocol.Change) []histories.Event {
	last := map[protocol.Partition]int32{}
	for _, c := range truth {
		if c.Leader != protocol.NoLeader && c.Leader != last[c.Partition] {
			e := histories.Leads(string(protocol.Broker(c.Leader)), histories.At(int64(c.Epoch)), histories.UnknownTime)
			e.Key = histories.String(c.Partition.String())
			e.Time = int64(c.At)
			events = append(events, e)
			last[c.Partition] = c.Leader
		}
	}
	slices.SortStableFunc(events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	for i := range events {
		events[i].Index = i
	}
	return events
}
