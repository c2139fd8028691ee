package zookeeper

import "github.com/stalemate-io/stalemate/internal/systems"

// This file has regular expressions for lines in ZooKeeper's logs.

// Signs implements systems.SystemAbilities.Signs. It returns the log lines that show events which a run counts,
// and which a fault can wait for. The snapshot of the empty tree, at zxid 0x0, does not count.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot:         "Snapshotting: 0x[1-9a-f]",
		systems.SnapshotTransfer: "Getting a snapshot from leader",
		systems.Truncation:       "Truncating log to get in sync",
		systems.CatchUp:          "Getting a (diff|snapshot) from|Truncating log to get in sync",
	}
}

// Phrases implements systems.SystemAbilities.Phrases. It returns the log lines that a report quotes when a leader
// steps down or takes over. Probes are lines that our own polling and reconnecting cause, which
// reports leave out.
func (*System) Phrases() systems.Phrases {
	return systems.Phrases{
		StepDown: []string{"Shutdown called", "Peer state changed: looking"},
		TakeOver: []string{"Have quorum of supporters"},
		Probes: []string{
			"Processing srvr command from",
			"Connection request from old client", // the server's name for our client library
			// A server without a leader refuses a client with these two lines.
			"Close of session 0x0$", "IOException: ZooKeeperServer not running",
		},
	}
}
