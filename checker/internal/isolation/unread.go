package isolation

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// apart reports whether snapshot isolation can hold if several transactions appended
// elements to a key that were never read. Two that write one key must not overlap, so one
// of them has to commit before the other begins, and no read shows which. c is the graph
// under the rule r, which has no cycle.
func (j *judgement) apart(r *rule, c *components) verdicts.Answer {
	pairs, chain := j.overlapping(c)
	if len(chain) == 0 || len(j.with(chain).components(r, j.cycles).Cycles) == 0 {
		return verdicts.Holds
	}
	size := 0
	for _, part := range j.cycles.Cycles {
		size += len(part)
	}
	o := ordering{judgement: j, rule: r, tries: mostTries / (size + int(j.nodes))}
	switch holds := o.from(pairs, nil); {
	case holds:
		return verdicts.Holds
	case o.tries < 0:
		return verdicts.Undecided
	}
	for _, p := range pairs {
		j.found.add(finding{verdicts.KindOverlap, j.rest[p.from], p.key, j.keys[p.key].read, j.rest[p.to.node()]})
	}
	return verdicts.Violated
}

// pair is two transactions that appended elements to one key that were never read.
type pair struct {
	link
	key int32
}

// overlapping returns the pairs whose order is open, and a chain of edges that orders
// them like their commits in the graph, which is likely to be right.
func (j *judgement) overlapping(c *components) (pairs []pair, chain []link) {
	for key := range j.keys {
		k := &j.keys[key]
		var nodes []int32
		for s := k.read + 1; s <= k.last; s++ {
			if n := j.node[j.writer(int32(key), s)]; n != nobody && j.cycles.Of[at(n, commit)] != 0 && !slices.Contains(nodes[max(0, len(nodes)-1):], n) {
				nodes = append(nodes, n)
			}
		}
		part := func(n int32) int32 { return j.cycles.Of[at(n, commit)] }
		slices.SortFunc(nodes, func(a, b int32) int {
			return cmp.Or(cmp.Compare(part(a), part(b)), cmp.Compare(c.Of[at(a, commit)], c.Of[at(b, commit)]))
		})
		for i, b := range nodes {
			for n := i - 1; n >= 0 && part(nodes[n]) == part(b) && len(pairs) < mostPairs; n-- {
				pairs = append(pairs, pair{link{nodes[n], newHop(b, ww)}, int32(key)})
			}
			if i > 0 && part(nodes[i-1]) == part(b) {
				chain = append(chain, link{nodes[i-1], newHop(b, ww)})
			}
		}
	}
	return pairs, chain
}

// The limits of the search for another order: how many pairs it examines, and how many
// nodes all its graphs may have.
const (
	mostPairs = 64
	mostTries = 20_000_000
)

// ordering searches for an order of pairs.
type ordering struct {
	*judgement
	rule  *rule
	tries int
}

// from reports whether the pairs can be ordered in addition to the edges chosen before.
func (o *ordering) from(pairs []pair, chosen []link) bool {
	if o.tries--; o.tries < 0 || len(o.with(chosen).components(o.rule, o.cycles).Cycles) > 0 {
		return false
	}
	if len(pairs) == 0 {
		return true
	}
	if len(pairs) == mostPairs {
		o.tries = -1 // there may be more
		return false
	}
	p := pairs[0]
	chosen = slices.Clip(chosen)
	return o.from(pairs[1:], append(chosen, p.link)) || o.from(pairs[1:], append(chosen, link{p.to.node(), newHop(p.from, ww)}))
}

// with returns a copy of the graph with additional edges.
func (g *graph) with(more []link) *graph {
	g.need(8 * int64(len(g.out)))
	wider := *g
	all := slices.Clone(more)
	for node := range g.nodes {
		for _, h := range g.out[g.starts[node]:g.starts[node+1]] {
			all = append(all, link{node, h})
		}
	}
	wider.all = [][]link{all}
	wider.index()
	return &wider
}

// mostLooks limits the check for read atomic, which examines every element that was read.
const mostLooks = 100_000_000

// readAtomic reports whether each transaction was seen as a whole or not at all: a
// transaction that read a part of it has to have read all of it, as far as it read those
// keys.
func (j *judgement) readAtomic() verdicts.Answer {
	if j.leave.allows(verdicts.KindFracturedRead) {
		return verdicts.Holds
	}
	seen := make([]stamp, len(j.keys))
	looks := 0
	for n, i := range j.rest {
		j.look()
		// A transaction that missed a part of one that it depends on is on a cycle.
		from, to, told := j.steps(i)
		if !told || j.cycles.Of[at(int32(n), snapshot)] != j.cycles.Of[at(int32(n), commit)] {
			continue
		}
		for s := from; s < to; s++ {
			if key, state, ok := j.external(i, s); ok && seen[key].op != i+1 {
				seen[key] = stamp{i + 1, state}
			}
		}
		for s := from; s < to; s++ {
			key, _ := j.Data.StepKey(s)
			if seen[key].op != i+1 {
				continue
			}
			for state := seen[key].state; state > 0; state-- {
				if looks++; looks > mostLooks {
					return verdicts.Undecided
				}
				writer := j.writer(key, state)
				if missed, ok := j.missed(writer, i, seen); ok {
					missed.op, missed.other = i, writer
					j.found.add(missed)
					return verdicts.Violated
				}
				if j.registers != nil {
					break // the states before were overwritten
				}
			}
		}
	}
	return verdicts.Holds
}

// missed finds a key of which a transaction read a state older than the one that writer
// made.
func (j *judgement) missed(writer, i int32, seen []stamp) (finding, bool) {
	if writer == nobody {
		return finding{}, false
	}
	from, to, _ := j.steps(writer)
	for s := from; s < to; s++ {
		key, changes := j.Data.StepKey(s)
		if at := seen[key]; changes && at.op == i+1 && j.graph.at[s] > at.state && (at.state == 0 || !j.isPartial()) {
			return finding{kind: verdicts.KindFracturedRead, key: key, state: j.graph.at[s]}, true
		}
	}
	return finding{}, false
}
