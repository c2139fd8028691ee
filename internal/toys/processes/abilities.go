package processes

import "github.com/stalemate-io/stalemate/internal/systems"

// The optional abilities that each type has.
var (
	_ systems.Brokers     = (*Cluster)(nil)
	_ systems.Claiming    = (*Cluster)(nil)
	_ systems.Dependent   = (*Cluster)(nil)
	_ systems.Logged      = (*Cluster)(nil)
	_ systems.Machines    = (*Cluster)(nil)
	_ systems.Messaging   = (*Cluster)(nil)
	_ systems.Specialized = (*Cluster)(nil)

	_ systems.Brokers = (*Remote)(nil)

	_ systems.Led = (*logs)(nil)
)
