package nats

import (
	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/systems"
)

// Software implements systems.Installing.
func (*System) Software() []systems.Software { return []systems.Software{release.Program(Software)} }

// Releases implements systems.Versioned.
func (*System) Releases() systems.Releases {
	return systems.Releases{
		Program: "nats-server", Image: "nats-image", Tag: "nats:",
		Get: release.Module("github.com/nats-io/nats-server/v2", "nats-server"),
	}
}
