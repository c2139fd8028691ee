package redis

import "github.com/stalemate-io/stalemate/internal/systems"

// Signs implements systems.SystemAbilities.Signs.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot:         "Background (AOF rewrite|saving) terminated with success",
		systems.SnapshotTransfer: "Full resync from",
		systems.CatchUp:          "REPLICA sync started",
	}
}

// Phrases implements systems.SystemAbilities.Phrases.
func (*System) Phrases() systems.Phrases {
	return systems.Phrases{
		StepDown: []string{"REPLICAOF .* enabled", "SLAVEOF .* enabled"},
		TakeOver: []string{"MASTER MODE enabled"},
	}
}
