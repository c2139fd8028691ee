package kafka

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks. It returns an error if nodes in the place p, such as local
// processes or containers, cannot be started with the simulated disks or clocks in h, which disk
// and clock faults need.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error {
	// With KRaft, the checker takes the time of each change from the controller that made it.
	if h&systems.Clocks != 0 && s.Mode == KRaft {
		return errors.New("changes of leaders are dated by the controllers' clocks, so a wrong one would make fresh reads look stale")
	}
	return places.Lacks(p, h)
}
