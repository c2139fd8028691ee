package etcd

import (
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file lists the optional abilities of etcd. internal/systems/abilities.go explains each of them.

// Abilities implements systems.System.
func (s *System) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Adoption: s.Adoption,
		Marks:    s.Marks,
		Lacks:    s.Lacks,
		Software: s.Software,
		Releases: s.Releases,
		Signs:    s.Signs,
		Phrases:  s.Phrases,
	}
}

// Abilities implements systems.Cluster.
func (c *cluster) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:    c.Registers,
		RegisterLog:  c.Log,
		Logs:         c.Logs,
		Claim:        c.Claim,
		RemoveMember: c.RemoveMember,
		AddMember:    c.AddMember,
		Upgrade:      c.Upgrade,
		Machine:      c.Machine,
		ClientAddr:   c.ClientAddr,
		DataOf:       c.DataOf,
		RemoveData:   c.RemoveData,
		Terminate:    c.Terminate,
	}
}

// DataAbilities implements systems.Keys.
func (r *registers) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{
		Resume:  r.Resume,
		Growth:  r.Growth,
		Remarks: r.Remarks,
		Remove:  r.Remove,
	}
}
