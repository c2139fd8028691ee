package isolation

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/cycle"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// A point is a node and one of its two sides: snapshot or commit. Helpers have only one
// side.
type point int32

func at(node int32, side int8) point { return point(node*2 + int32(side)) }
func (p point) node() int32          { return int32(p) / 2 }
func (p point) side() int8           { return int8(p & 1) }

// noPoint marks the end of the points that follow another.
const noPoint point = cycle.End

// next returns a point that follows p under a rule, and where to continue for the one
// after it. The search begins with n = 0.
func (g *graph) next(r *rule, p point, n uint32) (point, uint32) {
	node := p.node()
	txn := node < int32(len(g.rest))
	if n == 0 {
		n = g.starts[node] + 1
		if txn && p.side() == snapshot {
			return p + 1, n
		}
	}
	for ; n <= g.starts[node+1]; n++ {
		h := g.out[n-1]
		way := &r[h.edge()]
		if !way.used || txn && way.from != p.side() {
			continue
		}
		if to := h.node(); to < int32(len(g.rest)) {
			return at(to, way.to), n + 1
		}
		return at(h.node(), snapshot), n + 1
	}
	return noPoint, n
}

// components are the parts of a graph in which every point leads to every other, under
// some rule.
type components = cycle.Components[point]

// components finds the parts. If within is not nil, only its cycles are examined.
func (g *graph) components(r *rule, within *components) *components {
	g.need(8 * int64(g.nodes))
	return cycle.FindComponents(2*int(g.nodes), within, func(p point, n uint32) (point, uint32) {
		g.look()
		return g.next(r, p, n)
	})
}

// Cycle is a few transactions, each of which has to come before the next, and the last
// before the first.
type Cycle []Reason

// Reason is the reason why a transaction comes before the next one in a cycle.
type Reason struct {
	Op   int32 // an index into History.Operations
	edge edge
}

// The limits of the search for short cycles, for each level.
const (
	searches  = 48
	mostSteps = 2_000_000
)

// shortest returns short cycles from different parts, at most kept.
func (g *graph) shortest(r *rule, c *components) (found []Cycle) {
	b := breadth{graph: g, rule: r, components: c, from: make([]point, 2*g.nodes), steps: mostSteps}
	parts := slices.Clone(c.Cycles)
	slices.SortStableFunc(parts, func(a, b []point) int { return cmp.Compare(len(a), len(b)) })
	for _, part := range parts[:min(len(parts), kept)] {
		var best Cycle
		for n := range min(len(part), searches) {
			if b.steps = min(b.steps, mostSteps); best == nil {
				b.steps = unbounded // one cycle is found in any case
			}
			cycle := b.cycle(part[n*len(part)/min(len(part), searches)])
			if best == nil || cycle != nil && (len(cycle) < len(best) || len(cycle) == len(best) && cycle.count(rw) < best.count(rw)) {
				best = cycle
			}
		}
		if best != nil {
			found = append(found, best)
		}
	}
	return found
}

func (c Cycle) count(e edge) int {
	return xslices.Count(c, func(r Reason) bool { return r.edge == e })
}

// breadth is a breadth-first search. Helpers cost nothing, so distances count only
// transactions.
type breadth struct {
	*graph
	*components
	rule  *rule
	from  []point // by point: where it was reached from, plus one
	steps int     // that are left
}

// cycle returns a shortest cycle through a point, or nil if there is none or the steps do
// not suffice.
func (b *breadth) cycle(start point) Cycle {
	now, later := []point{start}, []point(nil)
	reached := []point{start}
	defer func() {
		for _, p := range reached {
			b.from[p] = 0
		}
	}()
	for ; len(now) > 0; now, later = later, now[:0] {
		for len(now) > 0 {
			p := now[len(now)-1]
			now = now[:len(now)-1]
			b.look()
			q, n := b.next(b.rule, p, 0)
			for ; q != noPoint; q, n = b.next(b.rule, p, n) {
				if b.steps--; b.steps < 0 {
					return nil
				}
				if q == start {
					b.from[start] = p + 1
					return b.trace(start)
				}
				if b.Of[p] != b.Of[q] || b.from[q] != 0 {
					continue
				}
				b.from[q] = p + 1
				reached = append(reached, q)
				if q.node() >= int32(len(b.rest)) || q.node() == p.node() {
					now = append(now, q)
				} else {
					later = append(later, q)
				}
			}
		}
	}
	return nil
}

// trace follows the search backwards, omitting the helpers.
func (b *breadth) trace(start point) Cycle {
	var cycle Cycle
	to := start
	for {
		p := b.from[to] - 1
		if p.node() < int32(len(b.rest)) && p.node() != to.node() {
			cycle = append(cycle, Reason{b.rest[p.node()], b.why(p, to)})
		}
		if to = p; to == start {
			slices.Reverse(cycle)
			return cycle
		}
	}
}

// why returns the most serious reason for which a point leads to another.
func (b *breadth) why(p, q point) edge {
	best := edges
	for _, h := range b.out[b.starts[p.node()]:b.starts[p.node()+1]] {
		way := b.rule[h.edge()]
		if h.node() == q.node() && way.used && way.from == p.side() && (h.node() >= int32(len(b.rest)) || way.to == q.side()) {
			best = min(best, h.edge())
		}
	}
	return best
}
