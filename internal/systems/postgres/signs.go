package postgres

import "github.com/stalemate-io/stalemate/internal/systems"

// Signs implements systems.SystemAbilities.Signs. Checkpoints are the snapshots.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot: "point complete: wrote",
		systems.CatchUp:  "started streaming WAL",
	}
}

// Phrases implements systems.SystemAbilities.Phrases.
func (*System) Phrases() systems.Phrases {
	return systems.Phrases{
		StepDown: []string{`received \w+ shutdown request`, "entering standby mode"},
		TakeOver: []string{"selected new timeline ID"},
	}
}
