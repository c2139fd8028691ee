package kafka

import "github.com/stalemate-io/stalemate/systems"

// Signs implements systems.Logging. Snapshots are those of the metadata log.
func (*System) Signs() systems.Signs {
	return systems.Signs{
		systems.Snapshot:         "Successfully wrote snapshot",
		systems.SnapshotTransfer: "after downloading snapshot",
		systems.Truncation:       `Truncating to offset \d`,
		systems.CatchUp:          "Added fetcher to broker",
	}
}
