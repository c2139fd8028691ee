package redis

import (
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error { return places.Lacks(p, h) }
