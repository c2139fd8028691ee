package own

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error {
	if s.foreign || s.usesUsersHosts() {
		return errors.New("it needs nodes that stalemate starts as processes, each with a command in the file")
	}
	return places.Lacks(p, h)
}
