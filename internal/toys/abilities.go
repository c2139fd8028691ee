package toys

import "github.com/stalemate-io/stalemate/internal/systems"

// The optional abilities that each type has.
var (
	_ systems.Equipped = (*System)(nil)
	_ systems.Leaving  = (*System)(nil)
)
