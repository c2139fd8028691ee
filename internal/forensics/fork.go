package forensics

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/cycle"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// forks looks for changes that no single order explains.
//
// The graph has a node for each change (a leader epoch of a partition) and one for each
// moment of an observer (between two requests). An edge means before: a change comes
// before the moments that have it, and a moment before the changes that it lacks; the
// changes of a partition follow its epochs, and the moments of an observer follow each
// other. An order of changes such that every observer always has a prefix of it exists
// exactly if this graph has no cycle.
func (a *analysis) forks() {
	g := a.graph()
	a.comparable()
	for i, component := range g.components() {
		f := Finding{Kind: Fork}
		if i < MaxFindings { // the others are only counted
			f = g.finding(g.shortest(component))
		}
		a.findings = append(a.findings, f)
	}
}

// comparable counts the changes that could be part of a fork: it takes two
// observers and two partitions.
func (a *analysis) comparable() {
	observers, changes := 0, 0
	partitions := map[string]bool{}
	for _, o := range a.ordered() {
		if len(o.changes) > 0 {
			observers++
		}
		changes += len(o.changes)
		for p := range o.state {
			partitions[p] = true
		}
	}
	if observers > 1 && len(partitions) > 1 {
		a.report.Compared[Fork] += changes
	}
}

// ordered returns the observers whose changes have a meaningful order.
func (a *analysis) ordered() []*observer {
	return xslices.Filter(a.inOrder, func(o *observer) bool { return o.ordered })
}

type orders struct {
	// nodes has the observer of each moment, and nil for each change.
	nodes []*observer
	next  [][]int32
	// why holds the fact behind an edge between a change and a moment: that of the change
	// that was made, or of the older state that was still there.
	why map[[2]int32]*kafkalogs.Fact
}

func (g *orders) add(o *observer) int32 {
	g.nodes = append(g.nodes, o)
	g.next = append(g.next, nil)
	return int32(len(g.nodes) - 1)
}

func (g *orders) edge(from, to int32, why *kafkalogs.Fact) {
	g.next[from] = append(g.next[from], to)
	if why != nil {
		g.why[[2]int32{from, to}] = why
	}
}

func (a *analysis) graph() *orders {
	g := &orders{why: map[[2]int32]*kafkalogs.Fact{}}
	change := map[epochOf]int32{}
	epochs := map[string][]int32{}
	for _, p := range slices.Sorted(maps.Keys(a.seen)) {
		if a.anew[p] {
			continue
		}
		epochs[p] = slices.Sorted(maps.Keys(a.seen[p]))
		for i, e := range epochs[p] {
			n := g.add(nil)
			change[epochOf{p, e}] = n
			if i > 0 {
				g.edge(n-1, n, nil)
			}
		}
	}
	// lacks returns the first change that a state does not have.
	lacks := func(f *kafkalogs.Fact) (int32, bool) {
		list := epochs[f.Partition]
		i, _ := slices.BinarySearch(list, f.State.LeaderEpoch+1)
		if i == len(list) || f.LeadersOnly { // which is in another file than the requests, so its moment is uncertain
			return 0, false
		}
		return change[epochOf{f.Partition, list[i]}], true
	}
	for _, o := range a.ordered() {
		back := map[string]bool{} // partitions that went back: a separate finding
		now := g.add(o)
		first := now
		var began []string // when each later moment did
		// lastWith returns the last moment so far at which the observer had a state. A restart ends that too.
		lastWith := func(f *kafkalogs.Fact) int32 {
			n, _ := slices.BinarySearch(began, a.surelyHeldUntil(f))
			return first + int32(n)
		}
		for i := 0; i < len(o.changes); {
			at := o.changes[i].after.Time
			then := g.add(o)
			g.edge(now, then, nil)
			for batch := o.changes[i].batch; i < len(o.changes) && o.changes[i].batch == batch; i++ {
				c := o.changes[i]
				p := c.after.Partition
				if c.before != nil && c.after.State.LeaderEpoch < c.before.State.LeaderEpoch {
					back[p] = true
				}
				if back[p] || a.anew[p] {
					continue
				}
				if c.before != nil {
					if missing, ok := lacks(c.before); ok {
						g.edge(lastWith(c.before), missing, c.before)
					}
				}
				g.edge(change[epochOf{p, c.after.State.LeaderEpoch}], then, c.after)
			}
			now = then
			began = append(began, at)
		}
		for _, p := range slices.Sorted(maps.Keys(o.state)) {
			if missing, ok := lacks(o.state[p]); ok && !back[p] && !a.anew[p] {
				g.edge(lastWith(o.state[p]), missing, o.state[p])
			}
		}
	}
	return g
}

// components returns the strongly connected components of more than one node.
func (g *orders) components() [][]int32 {
	return cycle.FindComponents(len(g.nodes), nil, func(n int32, at uint32) (int32, uint32) {
		if int(at) == len(g.next[n]) {
			return cycle.End, at
		}
		return g.next[n][at], at + 1
	}).Cycles
}

// starts limits from how many nodes of a component a shortest cycle is searched.
const starts = 500

// shortest returns the nodes of a shortest cycle through the first nodes of a component.
func (g *orders) shortest(component []int32) []int32 {
	slices.Sort(component)
	ends := cycle.Shortest(len(g.nodes), component[:min(len(component), starts)],
		func(n int32) []int32 { return g.next[n] }, func(next int32) int32 { return next })
	first := len(ends) - 1 // the last edge ends where the first begins
	return append(ends[first:], ends[:first]...)
}

// finding describes a cycle: what each observer on it had, and what it lacked then. The
// cycle begins with a change: each cycle has one, and they are the first nodes of a component.
func (g *orders) finding(cycle []int32) Finding {
	f := Finding{Kind: Fork}
	var said []string
	var had *kafkalogs.Fact
	partitions := map[string]bool{}
	for i, v := range cycle {
		w := cycle[(i+1)%len(cycle)]
		why := g.why[[2]int32{v, w}]
		switch {
		case why == nil:
		case g.nodes[v] == nil:
			had = why
		default:
			said = append(said, fmt.Sprintf("%s had leader epoch %d of %s while %s was still at %d",
				g.nodes[v].name, had.State.LeaderEpoch, had.Partition, why.Partition, why.State.LeaderEpoch))
			f.Lines = append(f.Lines, quote(had), quote(why))
			partitions[had.Partition], partitions[why.Partition] = true, true
		}
	}
	f.Partition = strings.Join(slices.Sorted(maps.Keys(partitions)), ", ")
	f.Summary = "nodes saw the changes of " + f.Partition + " in opposite orders"
	f.Text = "no single order of changes: " + strings.Join(said, "; ")
	return f
}
