package postgres

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error {
	if h == systems.EmptyDisks {
		return errors.New("PostgreSQL does not start without its data; a failover rebuilds the old primary from a copy")
	}
	return places.Lacks(p, h)
}
