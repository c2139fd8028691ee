// Package cycle finds short cycles in directed graphs.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Check].
package cycle

import "github.com/stalemate-io/stalemate/checker/internal/cycle"

// Shortest returns the edges of a shortest cycle through any of the given nodes,
// beginning with the edge that leaves that node; nil if none of them is on a cycle. Nodes
// are numbered from 0 to nodes-1. from returns the edges that leave a node, and to the
// node that an edge leads to.
func Shortest[E any](nodes int, starts []int32, from func(node int32) []E, to func(E) int32) []E {
	return cycle.Shortest(nodes, starts, from, to)
}
