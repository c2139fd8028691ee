package leadership

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// findStoredWrites returns which of the changes in a merged history the store has kept. Brokers only cache who leads, so a
// change that all of them lack need not be lost.
//
// The truth may be only what clients saw (see Observed), which says nothing about the store by itself. A partition then
// counts only if a final read returned its newest change, and no epoch of it had two leaders.
func findStoredWrites(events []histories.Event, truth []protocol.Change) (has histories.StoreHas) {
	changes := map[string][]protocol.Change{}
	committed := map[string]bool{}
	for _, c := range truth {
		key := c.Partition.String()
		changes[key] = append(changes[key], c)
		committed[id(key, Text(c.Leader, c.Epoch))] = true
	}
	inFinalReads := valuesOfFinalReads(events)
	covered := map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		all := changes[key]
		newest := all[len(all)-1]
		isOnlyObserved := slices.ContainsFunc(all, func(c protocol.Change) bool { return c.Early > 0 })
		if isOnlyObserved && (!inFinalReads[id(key, Text(newest.Leader, newest.Epoch))] || hasRepeatedEpoch(all)) {
			continue
		}
		covered[key] = true
		has.Keys = append(has.Keys, histories.String(key))
	}
	for i := range events {
		e := &events[i]
		key, _ := e.Key.AsString()
		value, _ := e.Value.AsString()
		if e.Type == histories.OK && e.F == "write" && covered[key] && !committed[id(key, value)] {
			has.Except = append(has.Except, histories.Pair{Key: e.Key, Value: e.Value})
		}
	}
	return has
}

// valuesOfFinalReads returns the keys and values, joined by id, that reads returned after the system had settled.
func valuesOfFinalReads(events []histories.Event) map[string]bool {
	values := map[string]bool{}
	isFinal := map[int]bool{} // by process, since a read that began earlier may end later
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
