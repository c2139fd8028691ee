package run

import (
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// How often a cluster is asked for its leader, and how often anything is asked if somebody else runs it.
const (
	leaderPollInterval  = 200 * time.Millisecond
	foreignPollInterval = time.Second
)

// followLeaders records who leads the cluster, until end is called.
func (r *activeRun) followLeaders() (end func()) {
	note := func(e histories.Event) {
		r.rec.Note(e)
		r.elections.Observe(e)
	}
	if election := r.clients.Election; election != nil {
		election.Note = note
		r.whyAwayByRole = election.WhyAway
		return election.Follow()
	}
	if r.Site.Shape.Leaderless {
		r.whyAwayByRole = func(string, time.Time) string { return "" }
		return func() {}
	}
	o := roles.Options{
		Leadership: roles.OfCluster(r.cluster.ClusterWithAbilities), Keys: []histories.Value{histories.Nil},
		Now: r.historyTime, LeadersInterval: leaderPollInterval, Electing: r.failovers.Electing, Note: note,
		RolesInterval: r.Site.RolesInterval, HurriedInterval: r.Site.HurriedInterval,
	}
	if r.Site.Remote {
		o.LeadersInterval = foreignPollInterval
		o.RolesInterval = foreignPollInterval
	}
	follower := roles.NewFollower(o)
	r.whyAwayByRole = follower.WhyAway
	return follower.Follow()
}

// noteLeaderOnly records what only leaders serve, if there is any such thing.
func (r *activeRun) noteLeaderOnly(l histories.LeaderOnly) {
	if l.Writes || len(l.Paths) > 0 {
		r.rec.Note(l.Event())
	}
}

// noteMembers records the nodes of each role, so that the checks can tell what a majority is. Of a
// cluster that somebody else runs, only some may be known.
func (r *activeRun) noteMembers() {
	if r.Site.Remote && !r.IsElection() {
		return
	}
	var groups []histories.Group
	if r.IsElection() {
		groups = []histories.Group{{Role: histories.InstanceRole, Nodes: r.cluster.Nodes()}}
	}
	for _, role := range systems.NodeRoles() {
		if nodes := systems.NodesOf(r.cluster.ClusterWithAbilities, role); len(nodes) > 0 {
			groups = append(groups, histories.Group{Role: string(role), Nodes: nodes})
		}
	}
	if !slices.ContainsFunc(groups, func(g histories.Group) bool { return g.Role != string(systems.Store) }) {
		groups = append(groups, histories.Group{Nodes: r.cluster.Nodes()})
	}
	for _, g := range groups {
		e := g.Event()
		if !r.IsElection() {
			e.Extra = append(e.Extra, histories.Field{Name: lexicon.Polled, Value: histories.Bool(true)})
		}
		r.rec.Note(e)
	}
}

func askLeaderAndEpoch(ctx context.Context, c systems.ClusterWithAbilities) (string, histories.Version, error) {
	if c.Can.Reign != nil {
		node, epoch, err := c.Can.Reign(ctx)
		return node, new(roles.Terms).Epoch(epoch), err
	}
	node, err := c.Leader(ctx)
	return node, histories.Version{}, err
}

// currentLeader returns the leader of a cluster, with its epoch if that can be known.
func currentLeader(ctx context.Context, c systems.ClusterWithAbilities) (string, histories.Version, error) {
	node, epoch, err := askLeaderAndEpoch(ctx, c)
	if c.Can.Claim != nil && err == nil {
		if n, leads, _ := c.Can.Claim(ctx, node); leads {
			epoch = new(roles.Terms).Epoch(n)
		}
	}
	return node, epoch, err
}
