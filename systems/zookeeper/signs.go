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
		Probes: []string{
			"Processing srvr command from",
			"Connection request from old client", // as our client library is called
			// A server without a leader refuses a client with these two lines.
			"Close of session 0x0$", "IOException: ZooKeeperServer not running",
		},
	}
}
