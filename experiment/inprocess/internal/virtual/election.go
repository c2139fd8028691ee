package virtual

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// electionState is what a cluster knows of its instances' lines.
type electionState struct {
	application   *rolelines.Application
	loadBegins    sync.Once
	hadTwoLeaders atomic.Bool
}

func (n *node) isInstance() bool {
	store := n.cluster.deployment.System
	return store.IsElection && slices.Contains(store.Nodes, n.name)
}

// followRoleLines applies the patterns, if there are any. A line arrives at the instant at which it is printed.
func (c *cluster) followRoleLines() {
	store := c.deployment.System
	c.application = rolelines.NewApplication(store.Patterns)
	if store.Patterns == (rolelines.Patterns{}) {
		return
	}
	for _, name := range store.Nodes {
		c.nodes[name].roleLines = c.application.Add(name, rolelines.Delays{Silence: time.Millisecond})
		c.nodes[name].roleLines.NoteStream()
	}
}

// takeLine takes one that the node itself has printed.
func (n *node) takeLine(line string) {
	n.log.writeLine(line)
	if n.roleLines != nil {
		seeded.AsKernel(func() { n.roleLines.TakeStamped(line, time.Now(), time.Now()) })
	}
}

func (n *node) endRole() {
	if n.roleLines != nil {
		seeded.AsKernel(n.roleLines.NoteEnd)
	}
}

func (c *cluster) patternWarnings() []string {
	all := []string{c.application.WorksWarning(), c.application.ShardsWarning()}
	if c.hadTwoLeaders.Load() {
		all = append(all, c.application.ResignsWarning())
	}
	if c.hadTwoLeaders.Load() && c.deployment.System.Patterns.Resigns == "" {
		all = append(all, "without the pattern Resigns, only an exit ends a role")
	}
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}

// forElection makes the nodes the instances of an application, and the controllers their store.
func (c *cluster) forElection(can *systems.ClusterAbilities) {
	servers := c.deployment.System.Controllers
	c.deployment.System.Facts.Surveyed = true // there are no operations to survey
	can.RoleSigns = c.roleSigns
	can.DoubtfulSigns = func() string { return c.application.Doubt("Let the program flush each line") }
	can.Dependencies = func() []string { return slices.Clone(servers) }
	can.StoreName = func() string { return english.List(servers) }
	can.NodesOf = func(role systems.NodeRole) []string {
		if role != systems.Store {
			return nil
		}
		return slices.Clone(servers)
	}
}

// roleSigns returns what an instance has shown of its role since the last call, as systems.ClusterAbilities.RoleSigns describes.
func (c *cluster) roleSigns(_ context.Context, name string) []systems.RoleSign {
	lines := c.nodes[name].roleLines
	if lines == nil {
		return c.askedSigns(name)
	}
	c.loadBegins.Do(c.forgetEarlierLines)
	signs := lines.Signs(time.Now())
	if c.deployment.System.Patterns.Leads == "" {
		return append(signs, c.askedSigns(name)...)
	}
	leadsToo := func(other string) bool { return other != name && c.nodes[other].roleLines.Leads() }
	if lines.Leads() && slices.ContainsFunc(c.deployment.System.Nodes, leadsToo) {
		c.hadTwoLeaders.Store(true)
	}
	return signs
}

// forgetEarlierLines keeps only the present roles. A history has no times for what came before its load.
func (c *cluster) forgetEarlierLines() {
	for _, name := range c.deployment.System.Nodes {
		c.nodes[name].roleLines.Signs(time.Now())
		c.nodes[name].roleLines.BeginRun()
	}
}

// askedSigns calls Server.Leads. A leader's term is its fencing token, which is recorded when it changes.
func (c *cluster) askedSigns(name string) []systems.RoleSign {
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
