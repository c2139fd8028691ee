package kafka

import (
	"errors"

	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/systems"
)

// Lacks implements systems.Equipped.
func (s *System) Lacks(p systems.Place, h systems.Hardware) error {
	if h&systems.Clocks != 0 && s.Mode == KRaft {
		return errors.New("changes of leaders are dated by the controllers' clocks, so a wrong one would make fresh reads look stale")
	}
	return places.Lacks(p, h)
}
