package postgres

import (
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// The optional abilities that each type has.
var (
	_ systems.Adopting   = (*System)(nil)
	_ systems.Marked     = (*System)(nil)
	_ systems.Equipped   = (*System)(nil)
	_ systems.Installing = (*System)(nil)
	_ systems.Phrasing   = (*System)(nil)
	_ systems.Logging    = (*System)(nil)
	_ systems.Sweeping   = (*System)(nil)
	_ nemesis.Faulting   = (*System)(nil)

	_ systems.Claiming    = (*Cluster)(nil)
	_ systems.Electing    = (*Cluster)(nil)
	_ systems.Machines    = (*Cluster)(nil)
	_ systems.Registering = (*Cluster)(nil)
	_ systems.Tidy        = (*Cluster)(nil)
	_ systems.Transacting = (*Cluster)(nil)

	_ systems.Claiming = (*adoptedServers)(nil)
	_ systems.Electing = (*adoptedServers)(nil)

	_ systems.Claiming    = (*foreign)(nil)
	_ systems.Electing    = (*foreign)(nil)
	_ systems.Registering = (*foreign)(nil)
	_ systems.Tidy        = (*foreign)(nil)
	_ systems.Transacting = (*foreign)(nil)

	_ systems.Removable = (*keys)(nil)

	_ systems.Removable = (*lists)(nil)

	_ systems.Recorded  = (*registers)(nil)
	_ systems.Removable = (*registers)(nil)
)
