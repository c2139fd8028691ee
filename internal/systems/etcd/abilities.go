package etcd

import "github.com/stalemate-io/stalemate/internal/systems"

// The optional abilities that each type has.
var (
	_ systems.Adopting   = (*System)(nil)
	_ systems.Marked     = (*System)(nil)
	_ systems.Equipped   = (*System)(nil)
	_ systems.Installing = (*System)(nil)
	_ systems.Phrasing   = (*System)(nil)
	_ systems.Logging    = (*System)(nil)
	_ systems.Versioned  = (*System)(nil)

	_ systems.Claiming      = (*cluster)(nil)
	_ systems.Machines      = (*cluster)(nil)
	_ systems.Terminating   = (*cluster)(nil)
	_ systems.Messaging     = (*cluster)(nil)
	_ systems.Reconfiguring = (*cluster)(nil)
	_ systems.Registering   = (*cluster)(nil)
	_ systems.Tidy          = (*cluster)(nil)
	_ systems.Upgrading     = (*cluster)(nil)

	_ systems.Growing   = (*registers)(nil)
	_ systems.Remarking = (*registers)(nil)
	_ systems.Removable = (*registers)(nil)
)
