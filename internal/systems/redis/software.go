package redis

import (
	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Software implements systems.SystemAbilities.Software.
func (*System) Software() []systems.Software { return []systems.Software{release.Program(Software)} }
