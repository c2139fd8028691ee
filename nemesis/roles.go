package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/systems"
)

// A script names nodes by role: leader, and follower-1, follower-2 and so on for the others, in
// the order of Cluster.Nodes.
const (
	theLeader      = "leader"
	followerPrefix = "follower-"
)

// rankOf returns 0 for the leader, and N for follower-N.
func rankOf(word string) (rank int, isRole bool) {
	number, follows := strings.CutPrefix(word, followerPrefix)
	if rank, err := strconv.Atoi(number); follows && err == nil && rank > 0 {
		return rank, true
	}
	return 0, word == theLeader
}

func ranked(all []string, leader string) []string {
	return append([]string{leader}, without(all, leader)...)
}

// resolve returns the nodes that have some names or roles, each once.
func resolve(ctx context.Context, c systems.Cluster, words []string, leader func(context.Context) (string, error)) (nodes []string, err error) {
	all := c.Nodes()
	var leads string
	for _, node := range words {
		if !slices.Contains(systems.Breakable(c), node) {
			rank, isRole := rankOf(node)
			if !isRole || rank >= len(all) {
				return nil, fmt.Errorf("no node %q", node)
			}
			if leads == "" {
				if leads, err = leader(ctx); err != nil {
					return nil, err
				}
			}
			node = ranked(all, leads)[rank]
		}
		if !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes, nil
}

// roles is the inverse of resolve. If the leader is not known, nodes keep their names. So do the
// servers of a store.
func roles(all, nodes []string, leader string) (words []string) {
	for _, node := range nodes {
		role := theLeader
		if node != leader {
			role = followerPrefix + strconv.Itoa(slices.Index(ranked(all, leader), node))
		}
		if leader == "" || slices.Contains(all, role) || !slices.Contains(all, node) {
			role = node
		}
		words = append(words, role)
	}
	return words
}
