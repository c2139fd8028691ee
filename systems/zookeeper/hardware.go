package zookeeper

import (
	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/systems"
)

// Lacks implements systems.Equipped.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error { return places.Lacks(p, h) }

// Machine implements systems.Machines.
func (r *running) Machine(node string) systems.Machine { return systems.MachineOf(r.ensemble, node) }

const adviceForLost = "ZooKeeper keeps acknowledged writes as long as a majority keeps its disks and syncs them. Do not set forceSync=no."
