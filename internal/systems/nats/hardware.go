package nats

import (
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error {
	if h&systems.Clocks != 0 {
		return places.ErrOwnTime
	}
	return places.Lacks(p, h)
}
