package kafka

import (
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file lists the optional abilities of Kafka. internal/systems/abilities.go explains each of them.

// Abilities returns the abilities of a Kafka that the run starts itself.
func (k *System) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Lacks:    k.Lacks,
		Software: k.Software,
		Releases: k.Releases,
		Signs:    k.Signs,
		Phrases:  k.Phrases,
		Left:     k.Left,
	}
}

// Abilities returns the abilities of the user's Kafka.
func (k *Existing) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Adoption: k.Adoption,
		Marks:    k.Marks,
		Phrases:  k.Phrases,
	}
}

// Abilities returns the abilities of the Kafka that System has started.
func (c *Cluster) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Logs:          c.Logs,
		Topic:         c.Topic,
		Client:        c.Client,
		Committed:     c.Committed,
		CaughtUp:      c.CaughtUp,
		Leadership:    c.Leadership,
		Reign:         c.Reign,
		NodesOf:       c.NodesOf,
		StoreLeader:   c.StoreLeader,
		Dependencies:  c.Dependencies,
		Pushed:        c.Pushed,
		HoldPush:      c.HoldPush,
		PushHeld:      c.PushHeld,
		RemoveMember:  c.RemoveMember,
		AddMember:     c.AddMember,
		Upgrade:       c.Upgrade,
		Machine:       c.Machine,
		Updates:       c.Updates,
		UpdatePattern: c.UpdatePattern,
		TopicAdmin:    c.TopicAdmin,
		ClientAddr:    c.ClientAddr,
		ListWarnings:  c.Warnings,
		LogFile:       c.Log,
		Terminate:     c.Terminate,
		InSync:        c.InSync,
	}
}

// Abilities returns the abilities of the user's Kafka, at addresses that the user gave.
func (e *existing) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Logs:         e.Logs,
		Topic:        e.Topic,
		Client:       e.Client,
		Committed:    e.Committed,
		CaughtUp:     e.CaughtUp,
		ClientAddr:   e.ClientAddr,
		DataOf:       e.DataOf,
		RemoveData:   e.RemoveData,
		TopicRemarks: e.Remarks,
		RemoveTopic:  e.Remove,

		InheritedSettings:      e.InheritedSettings,
		DifferenceFromDefaults: e.DifferenceFromDefaults,
	}
}

// Abilities returns the abilities of the user's Kafka in containers or pods, which faults can hit.
func (a *adopted) Abilities() systems.ClusterAbilities {
	can := a.existing.Abilities()
	can.Leadership = a.Leadership
	can.NodesOf = a.NodesOf
	can.StoreLeader = a.StoreLeader
	can.Aliases = a.Aliases
	can.Pushed = a.Pushed
	can.HoldPush = a.HoldPush
	can.PushHeld = a.PushHeld
	can.Updates = a.Updates
	can.UpdatePattern = a.UpdatePattern
	can.TopicAdmin = a.TopicAdmin
	can.ClientAddr = a.ClientAddr
	can.InSync = a.InSync
	return can
}

// Abilities returns the abilities of the user's Kafka in containers or pods, if it uses KRaft.
func (q *adoptedQuorum) Abilities() systems.ClusterAbilities {
	can := q.adopted.Abilities()
	can.Leadership = q.Leadership
	can.Reign = q.Reign
	can.UpdatePattern = q.UpdatePattern
	return can
}

// DataAbilities returns the abilities of the topic that a run's clients use.
func (l *logs) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{
		LogLeadership: l.LogLeadership,
		LogLeaders:    l.Leaders,
	}
}

// DataAbilities returns the abilities of a topic that the run creates in the user's Kafka, and deletes at the end.
func (t *ownTopic) DataAbilities() systems.DataAbilities {
	can := t.logs.DataAbilities()
	can.Remarks = t.Remarks
	can.Remove = t.Remove
	return can
}

// A run finds these interfaces by type assertion, because package systems cannot name their types.
var (
	_ nemesis.Faulting = (*System)(nil)

	_ kafkameta.Cluster = (*Cluster)(nil)
	_ kafkameta.Cluster = (*existing)(nil)
	_ kafkameta.Cluster = (*adopted)(nil)
	_ kafkameta.Cluster = (*adoptedQuorum)(nil)
)
