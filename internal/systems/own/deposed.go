package own

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// failoverFaults names the faults that depose the leader of the cluster and the leader of a key. There is one only
// if the file lets a successor be found, and nodes be cut off.
func (s *System) failoverFaults(p systems.Place) (leader, keyLeader systems.Failover) {
	if s.Shape(p).Links == systems.Unbreakable {
		return leader, keyLeader
	}
	if !s.leaderless() && !slices.Contains(s.names(), s.leader) {
		leader.Fault = "isolate-leader"
	}
	if s.isSharded() {
		keyLeader.Fault = "isolate-key-leader"
	}
	return leader, keyLeader
}
