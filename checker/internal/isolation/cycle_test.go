package isolation

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// drawGraph makes a graph of a few transactions and helpers. Helpers lead to later ones alone, as
// in every graph of a history.
func drawGraph(r *rand.Rand) *graph {
	g := &graph{history: &history{bounds: &bounds{}}}
	txns := 2 + r.Int32N(5)
	for i := range txns {
		g.rest = append(g.rest, 100+i)
	}
	g.nodes = txns + r.Int32N(4)
	for range r.IntN(16) {
		from, to := r.Int32N(g.nodes), r.Int32N(g.nodes)
		if from < txns || to < txns || from < to {
			g.add(from, to, edge(r.IntN(int(removed))))
		}
	}
	return g
}

const unreached = 1 << 20

// distances gives how many transactions lie on the shortest way between any two points, tried
// over every point between them.
func distances(links []link, txns, nodes int32, r *rule) [][]int {
	far := make([][]int, 2*nodes)
	for p := range far {
		far[p] = slices.Repeat([]int{unreached}, len(far))
	}
	for i := range txns {
		far[at(i, snapshot)][at(i, commit)] = 0
	}
	for _, l := range links {
		way := r[l.to.edge()]
		if !way.used {
			continue
		}
		from, to, cost := at(l.from, snapshot), at(l.to.node(), snapshot), 0
		if l.from < txns {
			from, cost = at(l.from, way.from), 1
		}
		if l.to.node() < txns {
			to = at(l.to.node(), way.to)
		}
		far[from][to] = min(far[from][to], cost)
	}
	for by := range far {
		for p := range far {
			for q := range far {
				far[p][q] = min(far[p][q], far[p][by]+far[by][q])
			}
		}
	}
	return far
}

// Every cycle that is shown is the shortest of its part of the graph, and says of each
// transaction the gravest reason why it comes before the next.
func TestCyclesAreTheShortestOfTheirParts(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 9))
	rules := []*rule{&lag, every()}
	for _, l := range levels {
		if l.rule != nil {
			rules = append(rules, l.rule)
		}
	}
	cycles := 0
	for range scale.Count(t, 20_000) {
		g, by := drawGraph(r), rules[r.IntN(len(rules))]
		links, txns := slices.Concat(g.all...), int32(len(g.rest))
		g.index()
		far := distances(links, txns, g.nodes, by)
		c := g.components(by, nil)
		var want []int
		for p := range far {
			for q := range far {
				if p != q && (c.Of[p] == c.Of[q]) != (far[p][q] < unreached && far[q][p] < unreached) {
					t.Fatalf("%v: points %d and %d are of the parts %d and %d", links, p, q, c.Of[p], c.Of[q])
				}
			}
		}
		for _, part := range c.Cycles {
			shortest := unreached
			for _, p := range part {
				shortest = min(shortest, far[p][p])
			}
			want = append(want, shortest)
		}
		var got []int
		for _, cycle := range g.shortest(by, c) {
			cycles++
			got = append(got, len(cycle))
			for n, reason := range cycle {
				from, to := reason.Op-100, cycle[(n+1)%len(cycle)].Op-100
				if reason.edge >= edges || !by[reason.edge].used || !slices.ContainsFunc(links, func(l link) bool { return l.from == from && l.to.edge() == reason.edge }) {
					t.Fatalf("%v: %v has no such reason: %v", links, from, cycle)
				}
				if slices.Contains(links, link{from, newHop(to, reason.edge)}) && slices.ContainsFunc(links, func(l link) bool {
					return l.from == from && l.to.node() == to && l.to.edge() < reason.edge && by[l.to.edge()] == by[reason.edge]
				}) {
					t.Fatalf("%v: %v has a graver reason: %v", links, from, cycle)
				}
			}
		}
		slices.Sort(want)
		slices.Sort(got)
		if len(want) <= kept && !slices.Equal(got, want) {
			t.Fatalf("%v: cycles of %v transactions, want %v", links, got, want)
		}
	}
	if cycles < scale.Floor(t, 1000) {
		t.Errorf("only %d cycles", cycles)
	}
}

// Of two cycles of one length the one with fewer reads of what was replaced is shown, whichever
// is found first.
func TestOfEqualCyclesTheGraverIsShown(t *testing.T) {
	for _, first := range []int32{0, 2} {
		g := &graph{history: &history{bounds: &bounds{}}, rest: []int32{0, 1, 2, 3}, nodes: 4}
		g.add(first, first+1, ww)
		g.add(first+1, first, rw)
		other := 2 - first
		g.add(other, other+1, rw)
		g.add(other+1, other, rw)
		g.add(1, 2, rw)
		g.add(3, 0, rw)
		g.index()
		found := g.shortest(&serial, g.components(&serial, nil))
		if len(found) != 1 || len(found[0]) != 2 || found[0].count(rw) != 1 {
			t.Errorf("%v, want the cycle of %d and %d", found, first, first+1)
		}
	}
}

// Helpers stand for many edges at once and are no transactions, so that a way over one is not
// longer.
func TestHelpersMakeNoCycleLonger(t *testing.T) {
	g := &graph{history: &history{bounds: &bounds{}}, rest: []int32{0, 1, 2}, nodes: 4}
	g.add(0, 3, ww)
	g.add(0, 2, ww)
	g.add(3, 1, ww)
	g.add(2, 1, ww)
	g.add(1, 0, ww)
	g.index()
	b := breadth{graph: g, rule: &serial, components: g.components(&serial, nil), from: make([]point, 2*g.nodes), steps: mostSteps}
	if found := b.cycle(at(0, commit)); len(found) != 2 {
		t.Errorf("%v, want a cycle of 0 and 1", found)
	}
}

// A cycle is found however long it is, and then the search for a shorter one ends in time.
func TestALongCycleIsFoundInTime(t *testing.T) {
	const txns = mostSteps/2 + 1
	g := &graph{history: &history{bounds: &bounds{}}, rest: make([]int32, txns), nodes: txns}
	for i := range int32(txns) {
		g.add(i, (i+1)%txns, ww)
	}
	g.index()
	c := g.components(&serial, nil)
	g.looks = 0
	if found := g.shortest(&serial, c); len(found) != 1 || len(found[0]) != txns {
		t.Errorf("found %d cycles", len(found))
	}
	if g.looks > 3*mostSteps {
		t.Errorf("looked at %d points", g.looks)
	}
}
