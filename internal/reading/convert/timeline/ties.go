package timeline

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// A handover is a client's return and its next call, at the same time.
type handover struct {
	client     int32
	from, next *span
}

// breakTie orders events of the same time. Calls come before returns, so that their operations are
// concurrent. In between there is room for clients that return and call again, unless operations that
// touch are always concurrent.
//
// The events of a history are in one order. So if two clients keep their own order, the return of the
// first also comes before the call of the second, which the times do not show:
//
//	client 1: put y ends at 5, get y begins at 5
//	client 0: put x ends at 5, get x begins at 5
//
// Here put y comes before get x. That is harmless, since no check compares a change with a read of
// another key. A client for which it is not harmless overlaps itself instead; see byTime.
func (t *Timeline) breakTie(edges []edge, touching bool) {
	var kept []handover
	if !touching {
		kept = t.keptHandovers(edges)
	}
	const perClient, last = 1 << 32, 1<<63 - 1
	rank := func(e edge) int64 {
		if e.id < 0 {
			return -2
		}
		s := t.span(int32(e.id / 2))
		switch at := slices.IndexFunc(kept, func(h handover) bool { return h.client == s.client }); {
		case at >= 0:
			return int64(at)*perClient + int64(s.turn)
		case e.id%2 == 0:
			return -1
		}
		return last
	}
	slices.SortStableFunc(edges, func(a, b edge) int { return cmp.Compare(rank(a), rank(b)) })
	t.keepTurns(edges)
}

// keepTurns puts the calls of each client in its own order, among some events of the same time. Rows may have another.
func (t *Timeline) keepTurns(edges []edge) {
	var places []int
	for at, e := range edges {
		if e.id >= 0 && e.id%2 == 0 && t.clients[t.span(int32(e.id/2)).client].isReordered {
			places = append(places, at)
		}
	}
	spanOf := func(e edge) *span { return t.span(int32(e.id / 2)) }
	slices.SortStableFunc(places, func(a, b int) int { return cmp.Compare(spanOf(edges[a]).client, spanOf(edges[b]).client) })
	calls := make([]edge, len(places))
	for n, at := range places {
		calls[n] = edges[at]
	}
	slices.SortFunc(calls, func(a, b edge) int {
		return cmp.Or(cmp.Compare(spanOf(a).client, spanOf(b).client), cmp.Compare(spanOf(a).turn, spanOf(b).turn))
	})
	for n, at := range places {
		edges[at] = calls[n]
	}
}

// keptHandovers returns the handovers among some events of the same time that can all keep their order.
func (t *Timeline) keptHandovers(edges []edge) (kept []handover) {
	const maxKept = 16
	all := t.findHandovers(edges)
	if len(all) < 2 {
		return all
	}
	// A client's order matters most if it misses its own change. The rest makes the choice the same
	// for every order of the rows.
	slices.SortStableFunc(all, func(a, b handover) int {
		return cmp.Or(cmp.Compare(t.rankHandover(b), t.rankHandover(a)), cmp.Compare(t.clients[a.client].label, t.clients[b.client].label))
	})
	several := map[int32]int{} // clients with operations that take no time have several handovers
	for _, h := range all {
		several[h.client]++
	}
	for _, h := range all {
		fits := len(kept) == 0 || (several[h.client] == 1 && several[kept[0].client] == 1)
		if fits && len(kept) < maxKept && !slices.ContainsFunc(kept, func(before handover) bool { return t.areCompared(before.from, h.next) }) {
			kept = append(kept, h)
		}
	}
	return kept
}

// findHandovers returns the handovers among events that have the same time.
func (t *Timeline) findHandovers(edges []edge) (all []handover) {
	for _, e := range edges {
		if e.id < 0 || e.id%2 == 1 {
			continue
		}
		s := t.span(int32(e.id / 2))
		c := t.clients[s.client]
		if c.parallel || s.turn == 0 {
			continue
		}
		// The edges are still in the order of their spans, after the faults.
		previous := c.spans[s.turn-1]
		_, returned := slices.BinarySearchFunc(edges, edgeID(2*previous+1), func(e edge, id edgeID) int { return cmp.Compare(e.id, id) })
		if returned {
			all = append(all, handover{s.client, t.span(previous), s})
		}
	}
	return all
}

// rankHandover ranks a handover by what its order can show.
func (t *Timeline) rankHandover(h handover) int {
	switch {
	case h.from.key != h.next.key || h.from.outcome != histories.OK:
		return 0
	case t.isRead(h.from):
		return 1
	}
	return 2
}

// areCompared reports whether a check could depend on the order of two operations of different clients.
func (t *Timeline) areCompared(a, b *span) bool {
	return a.key == b.key || t.isRead(a) == t.isRead(b)
}

func (t *Timeline) isRead(s *span) bool { return t.labels[s.events[0].label].f == "read" }
