package causal

import (
	"github.com/stalemate-io/stalemate/internal/histories"
)

// withOverwrites returns the graph in which each read also comes before the writes that follow its source.
func (d *dependencies) withOverwrites(passedOver []edge) *graph {
	var direct []edge // between writes that the dependencies order
	lastWrite := map[clientKey]int32{}
	isInOrder := make([]bool, d.nodeCount()) // the write is known to follow another one
	firstWrites := make([][]int32, d.keys)
	for _, e := range d.ordered {
		isInOrder[e.to] = true
	}
	for n := range d.nodeCount() {
		for _, key := range d.writesOf(n) {
			if isInOrder[n] && len(d.readsOf(n)) == 0 {
				continue
			}
			s := clientKey{d.history.Operations[n].Process, key}
			if before, ok := lastWrite[s]; ok {
				direct = append(direct, plainEdge(before, n))
			} else {
				firstWrites[key] = append(firstWrites[key], n)
			}
			if d.history.Operations[n].Outcome == histories.Happened {
				lastWrite[s] = n
			}
			if reads := d.readsOf(n); len(reads) > 0 && reads[0].source != none {
				direct = append(direct, plainEdge(reads[0].source, n))
			}
		}
	}
	later := indexEdges(d.nodeCount(), startOf, direct, d.ordered, passedOver)
	var overwrites []edge
	for n := range d.nodeCount() {
		for _, r := range d.readsOf(n) {
			if r.source == none {
				for _, write := range firstWrites[r.key][:min(len(firstWrites[r.key]), maxOverwriteEdges)] {
					overwrites = appendUnlessLoop(overwrites, plainEdge(n, write))
				}
				continue
			}
			next := later(r.source)
			for _, e := range next[:min(len(next), maxOverwriteEdges)] {
				overwrites = appendUnlessLoop(overwrites, edge{from: n, to: e.to, older: r.source, via: e.via})
			}
		}
	}
	return newGraph(d, overwrites, d.ordered, d.acrossKeys, passedOver)
}

// maxOverwriteEdges limits the edges of one read. The search finds what they lack.
const maxOverwriteEdges = 16

func appendUnlessLoop(edges []edge, e edge) []edge {
	if e.from == e.to {
		return edges
	}
	return append(edges, e)
}
