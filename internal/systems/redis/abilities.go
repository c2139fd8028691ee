package redis

import (
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file lists the optional abilities of Redis. internal/systems/abilities.go explains each of them.

// Abilities implements systems.System.
func (s *System) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Adoption: s.Adoption,
		Marks:    s.Marks,
		Lacks:    s.Lacks,
		Software: s.Software,
		Signs:    s.Signs,
		Phrases:  s.Phrases,
	}
}

// Abilities returns the abilities of servers that the run has started.
func (c *cluster) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:    c.Registers,
		RegisterLog:  c.Log,
		Leadership:   c.Leadership,
		LeaderOnly:   c.LeaderOnly,
		Reign:        c.Reign,
		Dependencies: c.Dependencies,
		Machine:      c.Machine,
		ClientAddr:   c.ClientAddr,
		DataOf:       c.DataOf,
		RemoveData:   c.RemoveData,
		Terminate:    c.Terminate,
	}
}

// Abilities returns the abilities of the user's servers, at addresses that the user gave.
func (f *foreign) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:   f.Registers,
		RegisterLog: f.Log,
		Leadership:  f.Leadership,
		ClientAddr:  f.ClientAddr,
		DataOf:      f.DataOf,
		RemoveData:  f.RemoveData,
	}
}

// Abilities returns the abilities of the user's servers in containers or pods.
func (a *adoptedServers) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:    a.Registers,
		RegisterLog:  a.Log,
		Leadership:   a.Leadership,
		ClientAddr:   a.ClientAddr,
		ListWarnings: a.Warnings,
		DataOf:       a.DataOf,
		RemoveData:   a.RemoveData,
	}
}

// DataAbilities implements systems.Keys.
func (r *registers) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{
		OpenAt:  r.OpenAt,
		Accepts: r.Accepts,
		Forget:  r.Forget,
		Remove:  r.Remove,
	}
}
