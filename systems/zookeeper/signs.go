package zookeeper

import "github.com/stalemate-io/stalemate/systems"

// Signs implements systems.Logging. Snapshots of the empty tree do not count.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot:         "Snapshotting: 0x[1-9a-f]",
		systems.SnapshotTransfer: "Getting a snapshot from leader",
		systems.Truncation:       "Truncating log to get in sync",
		systems.CatchUp:          "Getting a (diff|snapshot) from|Truncating log to get in sync",
	}
}

// Phrases implements systems.Phrasing.
func (*System) Phrases() systems.Phrases {
	return systems.Phrases{
		StepDown: []string{"Shutdown called", "Peer state changed: looking"},
		TakeOver: []string{"Have quorum of supporters"},
	}
}
