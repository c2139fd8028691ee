package own

import (
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// The optional abilities that each type has.
var (
	_ systems.Equipped  = (*System)(nil)
	_ systems.Exclusive = (*System)(nil)
	_ systems.Phrasing  = (*System)(nil)
	_ nemesis.Faulting  = (*System)(nil)

	_ systems.Contending   = (*cluster)(nil)
	_ systems.SignDoubting = (*cluster)(nil)
	_ systems.Recovering   = (*cluster)(nil)
	_ systems.StoreNaming  = (*cluster)(nil)
	_ systems.Dating       = (*cluster)(nil)
	_ systems.Dependent    = (*cluster)(nil)
	_ systems.Electing     = (*cluster)(nil)
	_ systems.Governed     = (*cluster)(nil)
	_ systems.Machines     = (*cluster)(nil)
	_ systems.Terminating  = (*cluster)(nil)
	_ systems.Messaging    = (*cluster)(nil)
	_ systems.Registering  = (*cluster)(nil)
	_ systems.Specialized  = (*cluster)(nil)
	_ systems.Supervised   = (*cluster)(nil)
	_ systems.Transacting  = (*cluster)(nil)
	_ systems.Unsharded    = (*cluster)(nil)
	_ systems.Warner       = (*cluster)(nil)

	_ systems.Dating       = (*registers)(nil)
	_ systems.GovernedKeys = (*registers)(nil)
	_ systems.Probing      = (*registers)(nil)
	_ systems.Removable    = (*registers)(nil)
	_ systems.Routed       = (*registers)(nil)
	_ systems.Sharded      = (*registers)(nil)

	_ systems.GovernedLogs = (*logs)(nil)
	_ systems.Led          = (*logs)(nil)
)
