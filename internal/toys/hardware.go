package toys

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks.
func (t *System) Lacks(p systems.Place, h systems.Hardware) error {
	if h == systems.ClockBehind {
		return errors.New("the nodes use only a monotonic clock, which does not go back; use clock-slow")
	}
	if p == systems.Simulator && h&^(systems.Clocks|systems.Disks) == 0 {
		return nil
	}
	if h&systems.Clocks != 0 {
		h = 0 // the nodes change their own clocks
	}
	return places.Lacks(p, h)
}
