package causal

import (
	"maps"
	"slices"
)

// A Flaw is a few operations that break a level by themselves.
type Flaw struct {
	Breaks Level
	Shape  Shape
	// Ops are in the order of the history. There are none if only a search of all operations shows the flaw.
	Ops []int32
	// Read is set for an unexplained read, and with Missed for a missed write.
	Read, Missed int32
	// Chain has operations of which each follows the one before at its client, or read from it. For a missed write it
	// leads from Missed to Read. For circular reads, the first follows the last in that way too.
	Chain []int32
	// IsOneOfMany is set if values repeat, and the flaw holds for one choice of the writes that reads saw.
	// Each other choice has a flaw too.
	IsOneOfMany bool
}

// Shape is the kind of argument in a flaw.
type Shape int

// The shapes.
const (
	UnexplainedRead Shape = iota // nobody wrote what it returned
	CircularReads                // operations depend on each other
	MissedWrite                  // a read has a write in its past, and returned an older one
	NoOrderOfWrites              // reads or versions put writes before each other
	NoOrderOfAll                 // there is no sequential order
)

// missedWrite returns the flaw of a read that passed over a write, although its source is older.
func (g *graph) missedWrite(e edge) *Flaw {
	edges := g.shortestPath(e.from, e.via)
	chain := slices.Compact(slices.Concat([]int32{e.from}, g.operationsOn(edges), []int32{e.via}))
	ops := []int32{e.from, e.via}
	if e.to != none && g.isOperation(e.to) {
		edges = append(edges, g.shortestPath(e.to, e.from)...)
		ops = append(ops, e.to)
	}
	flaw := g.newFlaw(Causal, MissedWrite, edges, ops...)
	flaw.Read = e.via
	flaw.Missed = e.from
	flaw.Chain = chain
	return flaw
}

// circularReads returns the flaw of a graph that has a cycle.
func (g *graph) circularReads(breaks Level) *Flaw {
	cycle := g.shortCycle()
	flaw := g.newFlaw(breaks, CircularReads, cycle)
	flaw.Chain = g.operationsOn(cycle)
	if last := len(flaw.Chain) - 1; last > 0 && flaw.Chain[last] == flaw.Chain[0] {
		flaw.Chain = flaw.Chain[:last]
	}
	return flaw
}

// operationsOn returns the operations along a path.
func (d *dependencies) operationsOn(path []edge) (ops []int32) {
	for _, e := range path {
		ops = append(ops, e.from, e.to)
	}
	return slices.Compact(slices.DeleteFunc(ops, func(n node) bool { return n == none || !d.isOperation(n) }))
}

// newFlaw returns the flaw that consists of some edges and operations, and of all that is needed to show them.
func (d *dependencies) newFlaw(breaks Level, shape Shape, edges []edge, ops ...node) *Flaw {
	var causes *graph
	for _, e := range edges {
		ops = append(ops, e.from, e.to, e.older)
		if e.via == none {
			continue
		}
		if causes == nil {
			causes = newGraph(d)
		}
		ops = append(ops, e.via)
		for _, step := range causes.shortestPath(e.older, e.via) {
			ops = append(ops, step.from, step.to)
		}
	}
	ops = slices.DeleteFunc(ops, func(n node) bool { return n == none || !d.isOperation(n) })
	shown := map[int32]bool{}
	for i := 0; i < len(ops); i++ {
		if by, ok := d.shownBy[ops[i]]; ok && !shown[ops[i]] {
			ops = append(ops, by)
		}
		shown[ops[i]] = true
	}
	return &Flaw{Breaks: breaks, Shape: shape, Ops: slices.Sorted(maps.Keys(shown))}
}
