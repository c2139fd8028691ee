package postgres

import "github.com/stalemate-io/stalemate/systems"

// Signs implements systems.Logging. Checkpoints are the snapshots.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot: "point complete: wrote",
		systems.CatchUp:  "started streaming WAL",
	}
}
