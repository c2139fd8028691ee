package own

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Elects reports whether another node can be seen to lead the cluster, or a key.
func (c *cluster) Elects() bool {
	return c.isSharded() || (!c.leaderless() && !slices.Contains(c.Nodes(), c.leader))
}

// Leadership implements systems.ClusterAbilities.Leadership. What nodes say about themselves replaces what their writes show.
func (c *cluster) Leadership() (l systems.Leadership) {
	if c.asksClusterRoles() {
		l.Nodes = c.roleCandidates()
		l.Roles = func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			return []systems.OwnRole{c.roleAsker().noteRole(ctx, node, "", &c.leadership.roles)}, nil
		}
	}
	if c.leader != "" || !c.asksClusterRoles() {
		l.LongestReign = c.LongestReign
		l.Leaders = func(ctx context.Context) ([]systems.Leader, error) {
			leader, err := c.findLeader(ctx)
			return []systems.Leader{leader}, err
		}
	}
	return l
}

// Leader returns the newest leader of the cluster.
func (c *cluster) Leader(ctx context.Context) (string, error) {
	leader, err := c.findLeader(ctx)
	return leader.Node, err
}

// findLeader asks the best source that the file provides. If only some nodes accept writes, it uses the command
// leader only if that prints terms, since the writes already show who leads.
func (c *cluster) findLeader(ctx context.Context) (systems.Leader, error) {
	s := c.writeScout.Load()
	switch {
	case c.isElection():
		return c.leadership.roles.Leader()
	case slices.Contains(c.Nodes(), c.leader):
		return systems.Leader{Node: c.leader}, nil
	case c.leader == "" && c.asksClusterRoles():
		return c.roleAsker().leaderByRoles(ctx, "", &c.leadership.roles)
	case c.leader != "" && (s == nil || len(s.servingNodes()) == len(s.nodes)):
		return c.leaderByCommand(ctx)
	case s == nil:
		return systems.Leader{}, errors.New("the leader is not known")
	case c.printsTerms.Load():
		return c.leaderByTerms(ctx, s)
	}
	return c.leaderByWrites(s)
}

// leaderByTerms prefers the command leader, unless that has missed an election which the scout saw.
func (c *cluster) leaderByTerms(ctx context.Context, s *leaderProber) (systems.Leader, error) {
	asked := time.Now()
	named, err := c.leaderByCommand(ctx)
	writer, since := s.newestLeader()
	if writer != named.Node && since.After(c.leadership.claimants.Newest().Since) && asked.Sub(since) > claimGrace {
		return c.leaderByWrites(s)
	}
	return named, err
}

func (c *cluster) leaderByWrites(s *leaderProber) (systems.Leader, error) {
	asked := time.Now()
	node, _ := s.newestLeader()
	if node == "" {
		return systems.Leader{}, errors.New("no node accepts writes")
	}
	c.leadership.takeovers.noteLeader(node, asked, false, &c.faultPeriods)
	return systems.Leader{Node: node}, nil
}

func (c *cluster) leaderByCommand(ctx context.Context) (systems.Leader, error) {
	began := time.Now()
	leader, err := c.askWhoLeads(ctx, c.leader, c.clientValues("", "", c.address, c.proxy), &c.leadership, &c.listsAll)
	if errors.Is(err, context.DeadlineExceeded) && time.Since(began) >= hangThreshold {
		c.hangs.Add(1)
		return leader, errors.New(c.leaderHangs())
	}
	if err != nil {
		return leader, fmt.Errorf("%s:%d: leader: %w", c.path, c.line["leader"], err)
	}
	return leader, nil
}

// findsTerms reports whether there is a command leader that prints terms. The cluster must have a leader.
func (c *cluster) findsTerms(ctx context.Context) bool {
	const tries = 3
	if c.leader == "" || slices.Contains(c.Nodes(), c.leader) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, probeAttemptTimeout)
	defer cancel()
	for range tries {
		if claims, err := c.askForClaims(ctx, c.leader, c.clientValues("", "", c.address, c.proxy)); err == nil {
			return claims[0].epoch > 0
		}
	}
	return false
}

// leadership is what is known about the leaders of the cluster, or of one key.
type leadership struct {
	claimants printedClaims
	takeovers takeoverTimes
	roles     roleBook
}

// askWhoLeads runs a command, and returns the newest of the claimants that it prints. listsAll is
// set once the command has printed several nodes, which one that passes on what a single node says never does.
func (c *cluster) askWhoLeads(ctx context.Context, command string, values map[string]string, known *leadership, listsAll *atomic.Bool) (systems.Leader, error) {
	asked := time.Now()
	claims, err := c.askForClaims(ctx, command, values)
	if err != nil {
		return systems.Leader{}, err
	}
	return c.weighClaims(claims, asked, known, listsAll)
}

// askForClaims runs a command, and returns the claimants that it prints. Its exit status then does not
// matter: a loop over the nodes fails whenever the last of them does not lead. The error is a *leaderError.
func (c *cluster) askForClaims(ctx context.Context, command string, values map[string]string) ([]leaderClaim, error) {
	t, failed := c.runFileCommand(ctx, command, values, commandTime)
	claims, err := parseClaims(t.out, c.Nodes())
	if err != nil {
		return nil, &leaderError{t, failed, errors.New(c.mask().Hide(err.Error()))}
	}
	return claims, nil
}

// weighClaims returns the newest of the claimants in the answer to a question that was asked at some time.
func (c *cluster) weighClaims(claims []leaderClaim, asked time.Time, known *leadership, listsAll *atomic.Bool) (systems.Leader, error) {
	if slices.ContainsFunc(claims, func(one leaderClaim) bool { return one.node != claims[0].node }) {
		listsAll.Store(true)
	}
	asleep := func(node string) bool { return c.sleepers.wasPausedSince(node, asked) }
	leader, err := known.claimants.updateLeader(claims, asked, c.faultPeriods.inForceAt(asked), asleep)
	if err == nil {
		known.takeovers.noteLeader(leader.Node, asked, listsAll.Load(), &c.faultPeriods)
	}
	for _, node := range c.names() {
		if !asleep(node) && !slices.ContainsFunc(claims, func(one leaderClaim) bool { return one.node == node }) {
			known.takeovers.noteUnlisted(node, asked)
		}
	}
	return leader, err
}

// hangThreshold is how long the command leader must have run before it was ended, to count as hanging.
const hangThreshold = 1500 * time.Millisecond

// leaderHangs describes a command leader that does not end, with the remedy.
func (f *file) leaderHangs() string {
	return fmt.Sprintf("%s:%d: the command leader hung. It should ask several nodes, each with a short timeout such as curl -m 0.3", f.path, f.line["leader"])
}
