package redis

import "github.com/stalemate-io/stalemate/internal/systems"

// The optional abilities that each type has.
var (
	_ systems.Adopting   = (*System)(nil)
	_ systems.Marked     = (*System)(nil)
	_ systems.Equipped   = (*System)(nil)
	_ systems.Installing = (*System)(nil)
	_ systems.Phrasing   = (*System)(nil)
	_ systems.Logging    = (*System)(nil)

	_ systems.Registering = (*adoptedServers)(nil)
	_ systems.Governed    = (*adoptedServers)(nil)
	_ systems.Tidy        = (*adoptedServers)(nil)
	_ systems.Warner      = (*adoptedServers)(nil)

	_ systems.Dependent   = (*cluster)(nil)
	_ systems.Governed    = (*cluster)(nil)
	_ systems.Restricted  = (*cluster)(nil)
	_ systems.Machines    = (*cluster)(nil)
	_ systems.Registering = (*cluster)(nil)
	_ systems.Reigning    = (*cluster)(nil)
	_ systems.Tidy        = (*cluster)(nil)

	_ systems.Registering = (*foreign)(nil)
	_ systems.Governed    = (*foreign)(nil)
	_ systems.Tidy        = (*foreign)(nil)

	_ systems.Probing   = (*registers)(nil)
	_ systems.Recorded  = (*registers)(nil)
	_ systems.Removable = (*registers)(nil)
	_ systems.Routed    = (*registers)(nil)
)
