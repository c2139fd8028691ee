package leadership

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// In this workload, a write changes the leader of a partition, and a read returns the leader and
// epoch from one broker's cache. If no broker ever returns a write, it may be lost, or it may only
// have failed to reach the caches. This file tells the checker which is the case, by looking at the
// store: ZooKeeper or the metadata log.
//
// A key of the history is a partition, and a value is a leader with its epoch, as formatted by
// Text. id joins a key and a value into one string for use in a set.

// findStoredWrites reports what the store has. The result's Keys are the partitions whose state in
// the store is known. The store has every acknowledged write to these partitions, apart from the
// writes in Except. events is the history, and truth has the committed changes in order.
//
// If the store could not be read, truth has only the changes that clients observed, which proves
// nothing about the store by itself. A partition then counts as known only if a final read returned
// its newest change, and none of its epochs had two leaders.
func findStoredWrites(events []histories.Event, truth []protocol.Change) (has histories.StoreHas) {
	changes := map[string][]protocol.Change{}
	committed := map[string]bool{}
	for _, c := range truth {
		key := c.Partition.String()
		changes[key] = append(changes[key], c)
		committed[id(key, Text(c.Leader, c.Epoch))] = true
	}
	inFinalReads := valuesOfFinalReads(events)
	isKnown := map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		all := changes[key]
		newest := all[len(all)-1]
		// Early is the uncertainty of a change's commit time. It is 0 if the store gave the time.
		isOnlyObserved := slices.ContainsFunc(all, func(c protocol.Change) bool { return c.Early > 0 })
		isInFinalReads := inFinalReads[id(key, Text(newest.Leader, newest.Epoch))]
		if isOnlyObserved && (!isInFinalReads || hasRepeatedEpoch(all)) {
			continue
		}
		isKnown[key] = true
		has.Keys = append(has.Keys, histories.String(key))
	}
	for i := range events {
		e := &events[i]
		key, _ := e.Key.AsString()
		value, _ := e.Value.AsString()
		isAcknowledgedWrite := e.Type == histories.OK && e.F == "write"
		if isAcknowledgedWrite && isKnown[key] && !committed[id(key, value)] {
			has.Except = append(has.Except, histories.Pair{Key: e.Key, Value: e.Value})
		}
	}
	return has
}

// valuesOfFinalReads returns the set of id(key, value) for the final reads, which are made after
// all faults have healed.
func valuesOfFinalReads(events []histories.Event) map[string]bool {
	values := map[string]bool{}
	// Go by the invocation, since a read that began before the final reads may end among them.
	isFinal := map[int]bool{}
	for _, e := range events[finalReadsIndex(events):] {
		switch {
		case !e.Process.IsClient() || e.F != "read":
		case e.Type == histories.Invoke:
			isFinal[e.Process.Client] = true
		case e.Type == histories.OK && isFinal[e.Process.Client]:
			key, _ := e.Key.AsString()
			value, _ := e.Value.AsString()
			values[id(key, value)] = true
		}
	}
	return values
}

// hasRepeatedEpoch reports whether two successive changes of a partition have the same epoch.
func hasRepeatedEpoch(changes []protocol.Change) bool {
	for i := 1; i < len(changes); i++ {
		if changes[i].Epoch == changes[i-1].Epoch {
			return true
		}
	}
	return false
}
