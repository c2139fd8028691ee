package nemesis

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/systems"
)

// A script names nodes by role: leader, and follower-1, follower-2 and so on for the others, in
// the order of Cluster.Nodes. If a broker leads, the brokers come first.
const (
	leaderWord     = "leader"
	followerPrefix = "follower-"
)

// parseRank returns 0 for the leader, and N for follower-N.
func parseRank(word string) (rank int, isRelative bool) {
	number, isFollower := strings.CutPrefix(word, followerPrefix)
	if rank, err := strconv.Atoi(number); isFollower && err == nil && rank > 0 {
		return rank, true
	}
	return 0, word == leaderWord
}

// leaderAndFollowers returns the leader and its followers.
func leaderAndFollowers(c systems.Cluster) []string {
	if brokerLeads := systems.AbilitiesOf(c).BrokerLeads; brokerLeads != nil && brokerLeads() {
		return systems.NodesOf(c, systems.Broker)
	}
	return c.Nodes()
}

// nodesInRankOrder returns all nodes in the order in which followers are numbered.
func nodesInRankOrder(c systems.Cluster) []string {
	return slices.Concat(leaderAndFollowers(c), without(c.Nodes(), leaderAndFollowers(c)...))
}

// isGroupWord reports whether a word after "on" stands for several nodes: all, the followers, or a role.
func isGroupWord(word string) bool {
	return word == wildcard || word == string(AtFollower) || slices.Contains(systems.NodeRoles(), systems.NodeRole(word))
}

// resolveWatchedNodes returns the nodes that a word after "on" stands for. The name of a node hides a group.
func resolveWatchedNodes(ctx context.Context, c systems.Cluster, word string, leader func(context.Context) (string, error)) ([]string, error) {
	switch {
	case !isGroupWord(word) || slices.Contains(systems.Breakable(c), word):
		return resolveNodes(ctx, c, []string{word}, leader)
	case word == wildcard:
		return c.Nodes(), nil
	case word == string(AtFollower):
		leaderName, err := leader(ctx)
		return without(leaderAndFollowers(c), leaderName), cmp.Or(err, nodesNeeded(2)(systems.Shape{Nodes: len(leaderAndFollowers(c))}))
	}
	role := systems.NodeRole(word)
	return systems.NodesOf(c, role), roleNeeded(systems.ShapeOf(c), role, 1)
}

func withLeaderFirst(all []string, leader string) []string {
	return append([]string{leader}, without(all, leader)...)
}

// resolveNodes returns the nodes that have some names or roles, each once.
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
		if !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes, nil
}

// relativeNames is the inverse of resolve. If the leader is not known, nodes keep their names. So do the
// servers of a store.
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
