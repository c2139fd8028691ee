package zookeeper

import (
	"github.com/stalemate-io/stalemate/internal/driving/tree"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// These assertions list the optional interfaces that each type implements. A run discovers them by
// type assertion, so a method with a wrong signature would otherwise turn a feature off silently.
//
// The types are:
//
//   - System: the settings of a run.
//   - Ensemble: servers that the run has started itself.
//   - Remote: the user's servers, reached at addresses that the user gave.
//   - adopted: the user's servers in containers or pods, which faults can hit.
//   - running: a wrapper that presents any of these three to the run.
//   - Registers: the znodes that the run's clients read and write.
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
