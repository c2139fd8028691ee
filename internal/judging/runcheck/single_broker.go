package runcheck

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// singleBrokerWarnings returns a warning if the cluster of a run was one broker, with no controller but itself. No other
// fault and no longer run could show a stale leader there.
func singleBrokerWarnings(h *histories.History) []checker.Note {
	var nodes []string
	hasBrokers := false
	for _, g := range h.Groups() {
		role := systems.NodeRole(g.Role)
		hasBrokers = hasBrokers || role == systems.Broker
		if role == systems.Broker || role == systems.Controller {
			nodes = append(nodes, g.Nodes...)
		}
	}
	slices.Sort(nodes)
	if !hasBrokers || len(slices.Compact(nodes)) != 1 {
		return nil
	}
	return []checker.Note{newNote(checker.CodeSingleBroker, "a single broker cannot have a stale leader, since no other broker can take over; "+
		"add brokers, or use stalemate run kafka-zk or stalemate run kafka-kraft, which start a cluster of three")}
}
