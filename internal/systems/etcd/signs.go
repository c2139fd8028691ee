package etcd

import "github.com/stalemate-io/stalemate/internal/systems"

// Signs implements systems.SystemAbilities.Signs.
// etcd 3.7 logs a compaction only at the level debug, so a run neither counts it nor can wait for it there.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot:         "saved snapshot",
		systems.SnapshotTransfer: `applying snapshot("| at index \d+\.\.\.)`,
		systems.Truncation:       "found conflict at index",
		systems.Compaction:       "compacted [Rr]aft log",
		systems.CatchUp:          "elected leader",
	}
}

// Phrases implements systems.SystemAbilities.Phrases.
func (*System) Phrases() systems.Phrases {
	return systems.Phrases{
		StepDown: []string{"stepped down to follower", "became follower at term"},
		TakeOver: []string{"became leader at term"},
	}
}
