package virtual

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
	"github.com/stalemate-io/stalemate/systems"
)

// forElection makes the nodes the instances of an application, and the controllers their store.
func (c *cluster) forElection(can *systems.ClusterAbilities) {
	servers := c.place.Store.Controllers
	c.place.Store.Facts.Surveyed = true // there are no operations to survey
	can.RoleSigns = c.roleSigns
	can.Dependencies = func() []string { return slices.Clone(servers) }
	can.StoreName = func() string { return english.List(servers) }
	can.NodesOf = func(role systems.NodeRole) []string {
		if role != systems.Store {
			return nil
		}
		return slices.Clone(servers)
	}
}

// roleSigns is that of systems.Contending. A leader's term is its fencing token, which is recorded when it changes.
func (c *cluster) roleSigns(_ context.Context, name string) []systems.RoleSign {
	asked := time.Now()
	n := c.nodes[name]
	said, err := c.claimOf(name)
	switch {
	case err != nil && n.servingProcess() != nil:
		return nil
	case !said.leads:
		n.token = 0
		return []systems.RoleSign{{Kind: systems.Following, Since: asked}}
	}
	leading := systems.RoleSign{Kind: systems.Leading, Since: asked}
	if said.term == n.token || said.term == 0 {
		return []systems.RoleSign{leading}
	}
	var signs []systems.RoleSign
	if n.token != 0 { // it was elected again before it had noticed its loss
		signs = []systems.RoleSign{leading, {Kind: systems.Following, Since: asked}}
	}
	n.token = said.term
	return append(signs, leading, systems.RoleSign{Kind: systems.Working, Since: asked, Token: histories.At(int64(min(said.term, math.MaxInt64)))})
}
