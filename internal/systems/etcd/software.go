package etcd

import (
	"context"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Software implements systems.SystemAbilities.Software.
func (*System) Software() []systems.Software { return []systems.Software{release.Program(Software)} }

// Releases implements systems.SystemAbilities.Releases.
func (*System) Releases() systems.Releases {
	return systems.Releases{
		Program: "etcd", Image: "image", Tag: "gcr.io/etcd-development/etcd:v",
		Get: buildRelease,
	}
}

// buildRelease builds a release from the Go module of the server, which exists since 3.5.
func buildRelease(ctx context.Context, version string, say func(string)) (string, error) {
	var major, minor int
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err == nil && (major < 3 || (major == 3 && minor < 5)) {
		return "", fmt.Errorf("%w: expected etcd 3.5.0 or later. For an older one, name its program with --etcd, or use --on docker", release.ErrTooOld)
	}
	return release.Module("go.etcd.io/etcd/server/v3", "etcd")(ctx, version, say)
}
