package causal

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/cycle"
)

// A graph is the dependencies and some further edges. It is followed backwards, from a node to the nodes that
// must come before it.
type graph struct {
	*dependencies
	furtherTo func(n int32) []edge
	parts     *cycle.Components[int32]
}

func newGraph(d *dependencies, further ...[]edge) *graph {
	g := &graph{dependencies: d, furtherTo: indexEdges(d.nodeCount(), endOf, further...)}
	g.parts = cycle.FindComponents(int(d.nodeCount()), nil, g.nextPredecessor)
	return g
}

// indexEdges returns a function that finds the edges which have a node at one of their ends.
func indexEdges(nodes int32, end func(edge) int32, lists ...[]edge) func(n int32) []edge {
	if !slices.ContainsFunc(lists, func(edges []edge) bool { return len(edges) > 0 }) {
		return func(int32) []edge { return nil }
	}
	from := make([]int32, nodes+2)
	for _, edges := range lists {
		for _, e := range edges {
			from[end(e)+2]++
		}
	}
	for n := 2; n < len(from); n++ {
		from[n] += from[n-1]
	}
	sorted := make([]edge, from[nodes+1])
	for _, edges := range lists {
		for _, e := range edges {
			sorted[from[end(e)+1]] = e
			from[end(e)+1]++
		}
	}
	return func(n int32) []edge { return sorted[from[n]:from[n+1]] }
}

func startOf(e edge) int32 { return e.from }
func endOf(e edge) int32   { return e.to }

// nextPredecessor returns the nodes directly before n, one at a time; see cycle.FindComponents.
func (g *graph) nextPredecessor(n int32, at uint32) (int32, uint32) {
	if at == 0 && g.previous[n] != none {
		return g.previous[n], 1
	}
	at = max(at, 1)
	reads := g.readsOf(n)
	for ; int(at) <= len(reads); at++ {
		if source := reads[at-1].source; source != none {
			return source, at + 1
		}
	}
	if rest := g.furtherTo(n)[int(at)-len(reads)-1:]; len(rest) > 0 {
		return rest[0].from, at + 1
	}
	return cycle.End, at
}

// edgesTo returns the edges that lead to a node, except the edge from the previous operation of its session.
func (g *graph) edgesTo(n int32) []edge {
	edges := slices.Clone(g.furtherTo(n))
	for _, r := range g.readsOf(n) {
		if r.source != none {
			edges = append(edges, plainEdge(r.source, n))
		}
	}
	return edges
}

func (g *graph) hasCycle() bool { return len(g.parts.Cycles) > 0 }

// topologicalOrder returns the nodes of a graph without cycles, each after the nodes that must come
// before it. It stays close to the order of the history.
func (g *graph) topologicalOrder() []int32 {
	nodes := make([]int32, g.nodeCount())
	for n, part := range g.parts.Of {
		nodes[g.nodeCount()-part] = int32(n)
	}
	return nodes
}

// shortestPath returns the edges of a way between two nodes that leaves sessions as seldom as possible. It leaves
// out the steps within sessions. There must be such a way.
func (g *graph) shortestPath(from, to int32) (edges []edge) {
	leavesBy := map[int32]edge{} // for each node that was reached: the next edge on its way
	arrivals := []edge{plainEdge(to, none)}
	for i := 0; ; i++ {
		// No node on the way is in a component that comes before the component of from.
		for n := arrivals[i].from; n != none && g.parts.Of[n] <= g.parts.Of[from]; n = g.previous[n] {
			if _, isReached := leavesBy[n]; isReached {
				break
			}
			leavesBy[n] = arrivals[i]
			if n != from {
				arrivals = append(arrivals, g.edgesTo(n)...)
				continue
			}
			for e := leavesBy[n]; e.to != none; e = leavesBy[e.to] {
				edges = append(edges, e)
			}
			return edges
		}
	}
}

// shortCycle returns the edges of a cycle, except for the steps within sessions.
func (g *graph) shortCycle() (best []edge) {
	part := slices.MinFunc(g.parts.Cycles, func(a, b []int32) int { return len(a) - len(b) })
	const maxTries, maxNodes = 32, 1 << 21
	tries := max(1, min(maxTries, maxNodes/len(part)))
	for _, n := range slices.Sorted(slices.Values(part)) {
		for _, e := range g.edgesTo(n) {
			// Every cycle has an edge that points back in the history, and such edges are rare.
			if tries == 0 || e.from < n || g.parts.Of[e.from] != g.parts.Of[n] {
				continue
			}
			tries--
			if found := append(g.shortestPath(n, e.from), e); best == nil || len(found) < len(best) {
				best = found
			}
		}
	}
	return best
}
