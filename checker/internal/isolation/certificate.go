package isolation

import (
	"slices"
)

// This file writes down the orders that a check has found, so that the verifier can replay them.

// LagOrder is the certificate of ordered lag.
type LagOrder struct {
	// Commits has the transactions whose writes took effect, in order.
	Commits []int32
	// Snapshots has, for each operation, the number of commits that it saw.
	Snapshots []int32
}

// lagOrder returns an order of all snapshots and commits that keeps the rule of ordered lag, or nil if there is none.
// sorted has the transactions that come before those of the graph, each of which saw all commits before its own.
func (g *graph) lagOrder(sorted []int32) *LagOrder {
	c := g.components(&lag, nil)
	if len(c.Cycles) > 0 {
		return nil
	}
	g.hold(16 * int64(len(g.Operations)))
	// Without cycles each point is a part of its own, and the parts are numbered from 1 in a possible order.
	points := slices.Repeat([]point{noPoint}, len(c.Of)+1)
	for p := range 2 * len(g.rest) {
		points[c.Of[p]] = point(p)
	}

	order := &LagOrder{Snapshots: make([]int32, len(g.Operations))}
	add := func(i int32, side int8) {
		if side == snapshot {
			order.Snapshots[i] = int32(len(order.Commits))
		} else if _, writes := g.does(i); writes {
			order.Commits = append(order.Commits, i)
		}
	}
	for _, i := range sorted {
		add(i, snapshot)
		add(i, commit)
	}
	for _, p := range points {
		if p != noPoint {
			add(g.rest[p.node()], p.side())
		}
	}
	return order
}

// writersByKey returns the transactions that wrote each key, in the order of its states. Appends that were never read are
// in order of invocation, which agrees with real time.
func (h *history) writersByKey() [][]int32 {
	h.hold(4*int64(len(h.writers)) + 24*int64(len(h.keys)))
	all := make([][]int32, len(h.keys))
	for key, k := range h.keys {
		writers := slices.Clone(h.writers[k.first : k.first+k.last])
		if k.read > 0 { // the last writer that was read may have appended more, which then comes first among the unread
			last := writers[k.read-1]
			unread := slices.DeleteFunc(writers[k.read:], func(i int32) bool { return i == last })
			writers = writers[:int(k.read)+len(unread)]
		}
		all[key] = slices.Compact(writers)
	}
	return all
}
