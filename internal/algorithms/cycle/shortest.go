// Package cycle finds strongly connected components and short cycles in directed graphs.
// If things have to be sorted into one order, a cycle of "has to come before" proves that
// there is none, and the shorter it is, the easier it is to follow.
//
// Nodes are numbered from 0. Callers give their edges as functions, so that a graph need
// not be stored.
package cycle

import "slices"

// Shortest returns the edges of a shortest cycle through any of the given nodes,
// beginning with the edge that leaves that node; nil if none of them is on a cycle. from
// returns the edges that leave a node, and to the node that an edge leads to.
func Shortest[E any](nodes int, starts []int32, from func(node int32) []E, to func(E) int32) []E {
	s := NewSearch(nodes, from, to)
	for _, start := range starts {
		s.Through(start)
	}
	return s.Best
}

// Search is a breadth-first search for a short cycle.
type Search[E any] struct {
	// Best has the edges of the first of the shortest cycles found so far.
	Best []E

	from    func(int32) []E
	to      func(E) int32
	reached []arrival[E]
	mark    int32 // counts the calls of Through
	queue   []int32
}

// arrival is how a node was first reached, in the search with that mark.
type arrival[E any] struct {
	mark, before int32
	by           E
}

// NewSearch returns a search in a graph that is given as for Shortest. Each call of
// Through calls from at most once for a node, and is done with the result before the next
// call. from may leave out edges to nodes that the same call of Through has reached.
func NewSearch[E any](nodes int, from func(node int32) []E, to func(E) int32) *Search[E] {
	return &Search[E]{from: from, to: to, reached: make([]arrival[E], nodes)}
}

// Through replaces Best if a shorter cycle leads through start.
func (s *Search[E]) Through(start int32) {
	s.mark++
	s.queue = append(s.queue[:0], start)
	for at, length := 0, 1; at < len(s.queue) && (s.Best == nil || length < len(s.Best)); length++ {
		for end := len(s.queue); at < end; at++ {
			s.followEdges(s.queue[at])
			if s.reached[start].mark == s.mark {
				s.Best = make([]E, length)
				for i := range slices.Backward(s.Best) {
					s.Best[i] = s.reached[start].by
					start = s.reached[start].before
				}
				return
			}
		}
	}
}

func (s *Search[E]) followEdges(node int32) {
	for _, e := range s.from(node) {
		if next := s.to(e); s.reached[next].mark != s.mark {
			s.reached[next] = arrival[E]{s.mark, node, e}
			s.queue = append(s.queue, next)
		}
	}
}
