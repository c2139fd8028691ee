package zookeeper

import (
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks. It returns an error if nodes in the place p, such as local
// processes or containers, cannot be started with the simulated disks or clocks in h, which disk
// and clock faults need.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error { return places.Lacks(p, h) }
