package zookeeper

import (
	"github.com/stalemate-io/stalemate/internal/driving/tree"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file lists the optional abilities of ZooKeeper. internal/systems/abilities.go explains each of them.

// Abilities implements systems.System.
func (s *System) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Adoption:    s.Adoption,
		Marks:       s.Marks,
		Lacks:       s.Lacks,
		Software:    s.Software,
		Releases:    s.Releases,
		ImageToPull: s.ImageToPull,
		Signs:       s.Signs,
		Phrases:     s.Phrases,
	}
}

// Abilities returns the abilities of an ensemble in a run, wherever its servers are.
func (r *running) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:        r.Registers,
		RegisterLog:      r.Log,
		Claim:            r.Claim,
		Tick:             r.Tick,
		Elected:          r.Elected,
		WriteBlocksReads: r.WriteBlocksReads,
		RemoveMember:     r.RemoveMember,
		AddMember:        r.AddMember,
		Upgrade:          r.Upgrade,
		Machine:          r.Machine,
		ClientAddr:       r.ClientAddr,
		ListWarnings:     r.Warnings,
		DataOf:           r.DataOf,
		RemoveData:       r.RemoveData,
		Terminate:        r.Terminate,
	}
}

// Abilities returns the abilities of servers that were launched outside a run.
func (e *Ensemble) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Claim:      e.Claim,
		Machine:    e.Machine,
		ClientAddr: e.ClientAddr,
		LogFile:    e.Log,
		Terminate:  e.Terminate,
	}
}

// DataAbilities implements systems.Keys.
func (r *Registers) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{Resume: r.Resume, Remove: r.Remove}
}

// A run finds this interface by type assertion, so the compiler would not notice a missing method otherwise.
var _ tree.System = (*running)(nil)
