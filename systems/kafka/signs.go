package kafka

import (
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/zookeeper"
)

// Signs implements systems.Logging. Snapshots are those of the metadata log.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot:         "Successfully wrote snapshot",
		systems.SnapshotTransfer: "after downloading snapshot",
		systems.Truncation:       `Truncating to offset \d`,
		systems.CatchUp:          "Added fetcher to broker",
	}
}

// phrases are about the leaders of partitions, and about the controller. Only ZooKeeper logs our probes.
var phrases = systems.Phrases{
	StepDown: []string{`Follower (\S+) starts at leader epoch`, `\] Resigned`, "Renouncing the leadership"},
	TakeOver: []string{`Leader (\S+) (?:with topic id \S+ )?starts at leader epoch`, "successfully elected as the controller", "Becoming the active controller"},
	Probes:   new(zookeeper.System).Phrases().Probes,
}

// Phrases implements systems.Phrasing.
func (*System) Phrases() systems.Phrases { return phrases }

// Phrases implements systems.Phrasing.
func (*Existing) Phrases() systems.Phrases { return phrases }
