package nats

import "github.com/stalemate-io/stalemate/internal/systems"

// The optional abilities that each type has.
var (
	_ systems.Adopting   = (*System)(nil)
	_ systems.Marked     = (*System)(nil)
	_ systems.Equipped   = (*System)(nil)
	_ systems.Installing = (*System)(nil)
	_ systems.Phrasing   = (*System)(nil)
	_ systems.Versioned  = (*System)(nil)

	_ systems.Machines    = (*cluster)(nil)
	_ systems.Terminating = (*cluster)(nil)
	_ systems.Governed    = (*cluster)(nil)
	_ systems.Registering = (*cluster)(nil)
	_ systems.Tidy        = (*cluster)(nil)

	_ systems.Probing   = (*registers)(nil)
	_ systems.Recorded  = (*registers)(nil)
	_ systems.Remarking = (*registers)(nil)
	_ systems.Removable = (*registers)(nil)
)
