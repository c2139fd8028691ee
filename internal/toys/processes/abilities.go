package processes

import (
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file lists the optional abilities of the models of Kafka. internal/systems/abilities.go explains each of them.

// Abilities implements systems.Cluster.
func (c *Cluster) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Logs:          c.Logs,
		Topic:         c.Topic,
		Client:        c.Client,
		Committed:     c.Committed,
		Claim:         c.Claim,
		NodesOf:       c.NodesOf,
		StoreLeader:   c.StoreLeader,
		Dependencies:  c.Dependencies,
		Machine:       c.Machine,
		Updates:       c.Updates,
		UpdatePattern: c.UpdatePattern,
		ClientAddr:    c.ClientAddr,
		LogFile:       c.Log,
		Terminate:     c.Terminate,
	}
}

// Abilities implements systems.Cluster.
func (r *Remote) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Topic:     r.Topic,
		Client:    r.Client,
		Committed: r.Committed,
	}
}

// DataAbilities implements systems.Logs.
func (l *logs) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{LogLeaders: l.Leaders}
}
