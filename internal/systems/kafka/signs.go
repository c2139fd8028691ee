package kafka

import (
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// This file has regular expressions for lines in Kafka's logs.

// Signs implements systems.SystemAbilities.Signs. It returns the log lines that show events which a run counts,
// and which a fault can wait for. The two snapshot events refer to the KRaft metadata log.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot:         "Successfully wrote snapshot",
		systems.SnapshotTransfer: "after downloading snapshot",
		systems.Truncation:       `Truncating to offset \d`,
		systems.CatchUp:          "Added fetcher to broker",
	}
}

// phrases match the log lines that a report quotes about a deposed leader: a partition's leader or
// the controller steps down or takes over. Probes are lines that our own polling causes. Only
// ZooKeeper logs any.
var phrases = systems.Phrases{
	StepDown: []string{`Follower (\S+) starts at leader epoch`, `\] Resigned`, "Renouncing the leadership"},
	TakeOver: []string{`Leader (\S+) (?:with topic id \S+ )?starts at leader epoch`, "successfully elected as the controller", "Becoming the active controller"},
	Probes:   new(zookeeper.System).Phrases().Probes,
}

// Phrases implements systems.SystemAbilities.Phrases.
func (*System) Phrases() systems.Phrases { return phrases }

// Phrases implements systems.SystemAbilities.Phrases.
func (*Existing) Phrases() systems.Phrases { return phrases }
