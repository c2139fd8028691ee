package etcd

import "github.com/stalemate-io/stalemate/systems"

// Signs implements systems.Logging.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot:         "saved snapshot",
		systems.SnapshotTransfer: `applying snapshot("| at index \d+\.\.\.)`,
		systems.Truncation:       "found conflict at index",
		systems.Compaction:       "compacted [Rr]aft log",
		systems.CatchUp:          "elected leader",
	}
}

// Phrases implements systems.Phrasing.
func (*System) Phrases() systems.Phrases {
	return systems.Phrases{
		StepDown: []string{"stepped down to follower", "became follower at term"},
		TakeOver: []string{"became leader at term"},
	}
}
