package own

import (
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file lists the optional abilities of the user's own system. internal/systems/abilities.go explains each of them.

// Abilities implements systems.System.
func (s *System) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Lacks:            s.Lacks,
		SharesMachine:    s.SharesMachine,
		Phrases:          s.Phrases,
		HasCommandFaults: s.HasCommandFaults,
		Secrets:          s.Secrets,
	}
}

// Abilities implements systems.Cluster.
func (c *cluster) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:     c.Registers,
		RegisterLog:   c.Log,
		Lists:         c.Lists,
		Logs:          c.Logs,
		Leadership:    c.Leadership,
		RoleSigns:     c.RoleSigns,
		DoubtfulSigns: c.DoubtfulSigns,
		LongestReign:  c.LongestReign,
		NoteFaults:    c.NoteFaults,
		Elects:        c.Elects,
		NodesOf:       c.NodesOf,
		StoreLeader:   c.StoreLeader,
		BrokerLeads:   c.BrokerLeads,
		Dependencies:  c.Dependencies,
		StoreName:     c.StoreName,
		IsReady:       c.IsReady,
		Delete:        c.Delete,
		Comeback:      c.Comeback,
		Machine:       c.Machine,
		ClientAddr:    c.ClientAddr,
		ListWarnings:  c.Warnings,
		Terminate:     c.Terminate,
	}
}

// DataAbilities implements systems.Keys.
func (r *registers) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{
		Resume:          r.Resume,
		OpenAt:          r.OpenAt,
		Accepts:         r.Accepts,
		KeyLeadership:   r.KeyLeadership,
		KeyLeaders:      r.LeadersOf,
		LongestReign:    r.LongestReign,
		Remarks:         r.Remarks,
		Remove:          r.Remove,
		DoubtfulAnswers: r.DoubtfulAnswers,
	}
}

// DataAbilities adds the leaders of logs to the abilities of registers.
func (l *logs) DataAbilities() systems.DataAbilities {
	can := l.registers.DataAbilities()
	can.LogLeadership = l.LogLeadership
	can.LogLeaders = l.Leaders
	return can
}

// A run finds the system's own faults by type assertion, so the compiler would not notice a missing method otherwise.
var _ nemesis.Faulting = (*System)(nil)
