package serverlog

import (
	"cmp"
	"slices"
	"time"
)

// Rarest returns the lines between two times in their order, and how many it left out. If there are
// more than maxLines, it keeps the lines about a change of role and then the rarest lines, each
// shape once for each node.
func (g Log) Rarest(from, to time.Duration, maxLines int) (lines []Line, leftOut int, err error) {
	c, err := g.countShapes()
	if err != nil {
		return nil, 0, err
	}
	type ranked struct {
		Line
		position, cost int
	}
	const repeated = 1 << 30
	byCost := func(a, b ranked) int { return cmp.Or(cmp.Compare(a.cost, b.cost), b.position-a.position) }
	var kept []ranked
	seen := map[nodeShape]bool{}
	count := 0
	err = g.Each(func(l Line) bool {
		if l.At < from || l.At > to {
			return l.At <= to
		}
		k := nodeShape{l.Node, shapeOf(l.Text)}
		cost := c.frequencyOf(l).lines
		switch {
		case l.changesRole():
			cost = 0
		case l.isContinuation() || l.Mark == Probe || seen[k]:
			cost += repeated
		}
		seen[k] = true
		kept = append(kept, ranked{l, count, cost})
		count++
		if len(kept) > 4*maxLines {
			slices.SortFunc(kept, byCost)
			kept = kept[:maxLines]
		}
		return true
	})
	slices.SortFunc(kept, byCost)
	kept = kept[:min(len(kept), maxLines)]
	slices.SortFunc(kept, func(a, b ranked) int { return a.position - b.position })
	for _, r := range kept {
		lines = append(lines, r.Line)
	}
	return lines, count - len(lines), err
}
