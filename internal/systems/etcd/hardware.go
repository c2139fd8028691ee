package etcd

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error {
	if h&systems.Clocks != 0 {
		return places.ErrOwnTime
	}
	if h == systems.EmptyDisks {
		return errors.New("a member of etcd that has lost its data refuses to start: use replace")
	}
	return places.Lacks(p, h)
}
