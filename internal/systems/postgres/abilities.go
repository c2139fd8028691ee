package postgres

import (
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file lists the optional abilities of PostgreSQL. internal/systems/abilities.go explains each of them.

// Abilities implements systems.System.
func (s *System) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Adoption: s.Adoption,
		Marks:    s.Marks,
		Lacks:    s.Lacks,
		Software: s.Software,
		Sweep:    s.Sweep,
		Signs:    s.Signs,
		Phrases:  s.Phrases,
	}
}

// Abilities returns the abilities of servers that the run has started.
func (c *Cluster) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:   c.Registers,
		RegisterLog: c.Log,
		Lists:       c.Lists,
		Claim:       c.Claim,
		Elects:      c.Elects,
		Machine:     c.Machine,
		ClientAddr:  c.ClientAddr,
		DataOf:      c.DataOf,
		RemoveData:  c.RemoveData,
		Terminate:   c.Terminate,
	}
}

// Abilities returns the abilities of the user's servers, at addresses that the user gave.
func (f *foreign) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:   f.Registers,
		RegisterLog: f.Log,
		Lists:       f.Lists,
		Claim:       f.Claim,
		Elects:      f.Elects,
		ClientAddr:  f.ClientAddr,
		DataOf:      f.DataOf,
		RemoveData:  f.RemoveData,
	}
}

// Abilities returns the abilities of the user's servers in containers or pods.
func (a *adoptedServers) Abilities() systems.ClusterAbilities {
	can := a.foreign.Abilities()
	can.Claim = a.Claim
	can.Elects = a.Elects
	return can
}

// DataAbilities implements systems.Keys.
func (k *keys) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{Remove: k.Remove}
}

// DataAbilities adds Forget to the abilities of all keys.
func (r *registers) DataAbilities() systems.DataAbilities {
	can := r.keys.DataAbilities()
	can.Forget = r.Forget
	return can
}

// A run finds the system's own faults by type assertion, so the compiler would not notice a missing method otherwise.
var _ nemesis.Faulting = (*System)(nil)
