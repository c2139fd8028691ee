package runcheck

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// singleBrokerWarnings returns a warning if the run's Kafka cluster was one broker that was also
// the only controller. No other node can take over in such a cluster, so it cannot have a stale
// leader. The warning replaces the usual advice to try longer faults or a longer run.
func singleBrokerWarnings(h *histories.History) []verdicts.Note {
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
	return []verdicts.Note{newNote(verdicts.CodeSingleBroker, "a single broker cannot have a stale leader, since no other broker can take over; "+
		"add brokers, or use stalemate run kafka-zk or stalemate run kafka-kraft, which start a cluster of three")}
}
