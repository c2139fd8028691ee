package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// Adoption implements systems.SystemAbilities.Adoption.
func (s *System) Adoption() systems.Adoption {
	return systems.Adoption{CheckFiles: s.Access.CheckFiles, Port: 5432, Serves: s.checkServes, Connect: s.adoptCluster, Roster: s.fetchRoster, NeedsFailoverManager: true}
}

func (s *System) checkServes(ctx context.Context, address string) error {
	if _, err := s.Access.Credentials(); err != nil {
		return &systems.DeniedError{Err: err}
	}
	_, err := connect(ctx, systems.Foreign{address}, &s.Access)
	return err
}

// adoptedServers are servers in containers of the user.
type adoptedServers struct {
	*foreign
	timeline int64 // the newest in which a server was the primary; guarded by directory.mu
	askers   map[string]*roleConnection
}

// roleConnection is the connection of Claim to one server. A login for each question would slow the server down.
type roleConnection struct {
	mu sync.Mutex
	connection
}

func (s *System) adoptCluster(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	f, err := connect(ctx, hosts, &s.Access)
	if err != nil {
		return nil, err
	}
	site := systems.SiteOf(hosts)
	var primary serverView
	err = roster.Await(ctx, hosts, "one primary with its standbys", func(ctx context.Context) error {
		views, err := f.askViews(ctx)
		if err == nil {
			primary, err = onlyPrimary(views)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	f.lead(primary.node)
	s.timeouts = failoverTimeouts{}
	if len(hosts.Nodes()) > 1 {
		s.timeouts = askTimeouts(ctx, site, primary)
	}
	a := &adoptedServers{foreign: f, askers: map[string]*roleConnection{}}
	for _, node := range hosts.Nodes() {
		a.askers[node] = &roleConnection{connection: connection{directory: f.directory, node: node, path: PathAny}}
	}
	return a, nil
}

func onlyPrimary(views []serverView) (serverView, error) {
	primaries := slices.DeleteFunc(slices.Clone(views), func(v serverView) bool { return v.standby })
	switch len(primaries) {
	case 0:
		return serverView{}, errors.New("all nodes are standbys: start their primary, or promote one")
	case 1:
		return primaries[0], nil
	}
	return serverView{}, fmt.Errorf("both %s and %s are primaries: make one a standby, or name the nodes of one cluster with --services, --containers, --pods or --ssh", primaries[0].node, primaries[1].node)
}

// Elects implements systems.ClusterAbilities.Elects. The servers cannot tell whether something would promote a
// standby, so a fault waits for that.
func (a *adoptedServers) Elects() bool { return true }

// Claim implements systems.ClusterAbilities.Claim. It also informs the clients of a promotion, which they would not
// notice as long as the old primary serves.
func (a *adoptedServers) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	c := a.askers[node]
	if c == nil {
		return a.foreign.Claim(ctx, node)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	conn, err := c.open(ctx)
	if err != nil {
		return 0, false, err
	}
	said, err := query(ctx, conn, timeline)
	if err != nil {
		return 0, false, err
	}
	if epoch, err = said.number(0, 0); err != nil {
		return 0, false, err
	}
	a.recordTimeline(node, epoch)
	return epoch, epoch > 0, nil
}

// Close ends the connections of Claim, and leaves the containers.
func (a *adoptedServers) Close() error {
	for _, c := range a.askers {
		c.mu.Lock()
		_ = c.Close()
		c.mu.Unlock()
	}
	return a.foreign.Close()
}

// recordTimeline records the timeline in which a server is a primary, or 0 for a standby.
func (a *adoptedServers) recordTimeline(node string, timeline int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.deposed = slices.DeleteFunc(a.deposed, func(name string) bool { return name == node })
	switch {
	case timeline > 0 && timeline >= a.timeline:
		if a.primary != node && a.primary != "" {
			a.deposed = append(a.deposed, a.primary)
		}
		a.primary = node
		a.timeline = timeline
	case timeline > 0 && node != a.primary:
		a.deposed = append(a.deposed, node)
	}
}
