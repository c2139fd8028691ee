package toys

import (
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Abilities implements systems.System.
func (t *System) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Lacks: t.Lacks,
		Left:  t.Left,
	}
}
