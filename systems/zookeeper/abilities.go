package zookeeper

import (
	"github.com/stalemate-io/stalemate/internal/tree"
	"github.com/stalemate-io/stalemate/systems"
)

// These assertions list the optional interfaces that each type implements. A run discovers them by
// type assertion, so a method with a wrong signature would otherwise turn a feature off silently.
//
// System has the settings. There are three kinds of ensemble: a run starts an Ensemble itself,
// reaches a Remote at addresses that the user gives, and finds adopted in the user's containers or
// pods. running wraps any of the three for the run.
var (
	_ systems.Adopting   = (*System)(nil)
	_ systems.Marked     = (*System)(nil)
	_ systems.Equipped   = (*System)(nil)
	_ systems.Installing = (*System)(nil)
	_ systems.Phrasing   = (*System)(nil)
	_ systems.Logging    = (*System)(nil)
	_ systems.Pulling    = (*System)(nil)
	_ systems.Versioned  = (*System)(nil)

	_ systems.Claiming = (*Ensemble)(nil)
	_ systems.Logged   = (*Ensemble)(nil)
	_ systems.Machines = (*Ensemble)(nil)

	_ systems.Removable = (*Registers)(nil)

	_ systems.Claiming = (*Remote)(nil)

	_ systems.Claiming = (*adopted)(nil)

	_ systems.Blocking      = (*running)(nil)
	_ systems.Claiming      = (*running)(nil)
	_ systems.Machines      = (*running)(nil)
	_ systems.Terminating   = (*running)(nil)
	_ systems.Reconfiguring = (*running)(nil)
	_ systems.Registering   = (*running)(nil)
	_ systems.Ticking       = (*running)(nil)
	_ systems.Tidy          = (*running)(nil)
	_ systems.Upgrading     = (*running)(nil)
	_ tree.System           = (*running)(nil)
)
