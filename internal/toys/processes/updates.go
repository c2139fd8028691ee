package processes

import (
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/wire"
)

// Updates says how the brokers learn who leads.
func (s Settings) Updates() systems.Updates {
	if s.System == "push" {
		return systems.Updates{By: systems.ByPush}
	}
	return systems.Updates{By: systems.ByFetch}
}

// Updates implements systems.ClusterAbilities.Updates.
func (c *Cluster) Updates() systems.Updates { return c.options.Updates() }

// UpdatePattern implements systems.ClusterAbilities.UpdatePattern.
func (c *Cluster) UpdatePattern(controller, broker string) (p systems.Pattern) {
	if c.Updates().By == systems.ByPush {
		p.Bytes, p.Offset = wire.RequestName(node.ID(controller), &push.UpdateMetadataRequest{})
	} else {
		p.Bytes, p.Offset = wire.RequestName(node.ID(broker), &raft.FetchRequest{})
	}
	return p
}
