package nats

import (
	"context"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Software implements systems.SystemAbilities.Software.
func (*System) Software() []systems.Software { return []systems.Software{release.Program(Software)} }

// Releases implements systems.SystemAbilities.Releases.
func (*System) Releases() systems.Releases {
	return systems.Releases{
		Program: "nats-server", Image: "image", Tag: "nats:",
		Get: buildRelease,
	}
}

// buildRelease builds a release from its source.
func buildRelease(ctx context.Context, version string, say func(string)) (string, error) {
	if major, _, _ := strings.Cut(version, "."); major == "0" || major == "1" {
		return "", fmt.Errorf("%w: expected a release of NATS 2, since earlier ones have no JetStream", release.ErrTooOld)
	}
	return release.Module("github.com/nats-io/nats-server/v2", "nats-server")(ctx, version, say)
}
