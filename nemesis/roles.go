package nemesis

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// A fault script can name nodes relative to the current leader, as in "at 3s for 5s kill-node
// follower-1". The script then does the same whichever node was elected. This file translates
// between such relative names and real nodes. It also finds the nodes of an event clause, such as
// "on leader fsync".
//
// The followers are numbered in the order of Cluster.Nodes, and that number is called the node's
// rank. For example, if n2 leads the nodes n1, n2 and n3:
//
//	node  relative name  rank
//	n2    leader         0
//	n1    follower-1     1
//	n3    follower-2     2
//
// If the cluster's leader is one of its brokers, the other brokers are numbered before the
// remaining nodes.
//
// A real name always takes precedence. If a server is itself called "leader", that word means the
// server. systems.Breakable lists the real names.

// The words of relative names.
const (
	leaderWord     = "leader"
	followerPrefix = "follower-"
)

// parseRank returns the rank of a relative name: 0 for leader, and N for follower-N. The second
// result is false for any other word.
func parseRank(word string) (rank int, isRelative bool) {
	number, isFollower := strings.CutPrefix(word, followerPrefix)
	if rank, err := strconv.Atoi(number); isFollower && err == nil && rank > 0 {
		return rank, true
	}
	return 0, word == leaderWord
}

// leaderAndFollowers returns the nodes among which the cluster's leader is chosen: the brokers if
// the leader is a broker, and otherwise all nodes.
func leaderAndFollowers(c systems.Cluster) []string {
	if brokerLeads := c.Abilities().BrokerLeads; brokerLeads != nil && brokerLeads() {
		return systems.NodesOf(c, systems.Broker)
	}
	return c.Nodes()
}

// nodesInRankOrder returns all nodes, in the order in which followers are numbered.
func nodesInRankOrder(c systems.Cluster) []string {
	return slices.Concat(leaderAndFollowers(c), without(c.Nodes(), leaderAndFollowers(c)...))
}

// isGroupWord reports whether the word after "on" in a script stands for several nodes: "*" for
// all, "follower" for all followers, or a role such as "broker".
func isGroupWord(word string) bool {
	return word == wildcard || word == string(AtFollower) || slices.Contains(systems.NodeRoles(), systems.NodeRole(word))
}

// resolveWatchedNodes returns the nodes at which a step waits for its event. word is the word after
// "on": a real name, a relative name, or a word for several nodes (see isGroupWord). The function
// leader returns the current leader.
func resolveWatchedNodes(ctx context.Context, c systems.Cluster, word string, leader func(context.Context) (string, error)) ([]string, error) {
	switch {
	case !isGroupWord(word) || slices.Contains(systems.Breakable(c), word):
		return resolveNodes(ctx, c, []string{word}, leader)
	case word == wildcard:
		return c.Nodes(), nil
	case word == string(AtFollower):
		leaderName, err := leader(ctx)
		nodes := leaderAndFollowers(c)
		errNoFollower := nodesNeeded(2)(systems.Shape{Nodes: len(nodes)})
		return without(nodes, leaderName), cmp.Or(err, errNoFollower)
	}
	role := systems.NodeRole(word)
	return systems.NodesOf(c, role), roleNeeded(systems.ShapeOf(c), role, 1)
}

func withLeaderFirst(all []string, leader string) []string {
	return append([]string{leader}, without(all, leader)...)
}

// resolveNodes converts real and relative names into nodes, without duplicates. It calls leader
// only if there is a relative name.
func resolveNodes(ctx context.Context, c systems.Cluster, words []string, leader func(context.Context) (string, error)) (nodes []string, err error) {
	all := nodesInRankOrder(c)
	var leaderName string
	for _, node := range words {
		if !slices.Contains(systems.Breakable(c), node) {
			rank, isRelative := parseRank(node)
			if !isRelative || rank >= len(all) {
				return nil, fmt.Errorf("no node %q", node)
			}
			if leaderName == "" {
				if leaderName, err = leader(ctx); err != nil {
					return nil, err
				}
			}
			node = withLeaderFirst(all, leaderName)[rank]
		}
		nodes = xslices.AppendNew(nodes, node)
	}
	return nodes, nil
}

// resolveNamedNodes returns the nodes that a step names. It fails if the step's fault cannot hit
// these nodes, or not that many.
func (s Step) resolveNamedNodes(ctx context.Context, c systems.Cluster, leader func(context.Context) (string, error)) ([]string, error) {
	if s.resolvedNodes != nil {
		return s.resolvedNodes, nil
	}
	nodes, err := resolveNodes(ctx, c, s.nodes, leader)
	if err != nil {
		return nil, err
	}
	return nodes, cmp.Or(s.fault.checkCount(len(nodes), systems.ShapeOf(c)), s.fault.checkNamedNodes(c, nodes))
}

// relativeNames converts nodes into relative names, so that a fault can be saved as a line of a
// script. all has the leader and its followers. A node keeps its real name in three cases:
//
//   - The leader is unknown.
//   - The node is not in all.
//   - Some node is really called by the relative name, which would then be misread.
func relativeNames(all, nodes []string, leader string) (words []string) {
	for _, node := range nodes {
		name := leaderWord
		if node != leader {
			name = followerPrefix + strconv.Itoa(slices.Index(withLeaderFirst(all, leader), node))
		}
		if leader == "" || slices.Contains(all, name) || !slices.Contains(all, node) {
			name = node
		}
		words = append(words, name)
	}
	return words
}
