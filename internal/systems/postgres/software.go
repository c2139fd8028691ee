package postgres

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Software implements systems.SystemAbilities.Software.
func (*System) Software() []systems.Software {
	return []systems.Software{release.Packaged(Server, func(ctx context.Context) (systems.Installed, error) {
		in, err := Find(ctx, "")
		return systems.Installed{Version: in.Version, Where: in.Bin}, err
	})}
}

// Sweep implements systems.SystemAbilities.Sweep.
func (*System) Sweep() (removed []string) {
	for _, folder := range RemoveLeftovers() {
		removed = append(removed, "the databases in "+folder)
	}
	return removed
}
