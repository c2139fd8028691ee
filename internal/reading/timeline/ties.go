package timeline

import (
	"cmp"
	"math"
	"slices"
)

// noClient is the index of no client.
const noClient = -1

// breakTie orders events of the same time. Calls come before returns, so that the operations of different
// clients are concurrent. In between there is room for one client that returns and calls again.
//
// There is no room for two, because the events of a history are in one order:
//
//	client 1: put y ends at 5, get x begins at 5
//	client 2: put x ends at 5, get y begins at 5
//
// If both kept their own order, one put would also come before the other client's get, which the times do
// not show. So each of them overlaps itself instead, and Findings.Sessions has its order.
func (t *Timeline) breakTie(edges []edge) {
	inOrder := t.onlyClientThatCallsAgain(edges)
	rank := func(e edge) int64 {
		if e.id < 0 {
			return -2
		}
		switch s := t.span(int32(e.id / 2)); {
		case s.client == inOrder:
			return int64(s.turn)
		case e.id%2 == 0:
			return -1
		}
		return math.MaxInt64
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

// onlyClientThatCallsAgain returns the client that has a return and its next call among events of the same
// time. It returns noClient unless there is exactly one.
func (t *Timeline) onlyClientThatCallsAgain(edges []edge) int32 {
	only := int32(noClient)
	for _, e := range edges {
		if e.id < 0 || e.id%2 == 1 {
			continue
		}
		s := t.span(int32(e.id / 2))
		c := t.clients[s.client]
		if c.parallel || s.turn == 0 || s.client == only {
			continue
		}
		// The edges are still in the order of their spans, after the faults.
		previous := c.spans[s.turn-1]
		_, returned := slices.BinarySearchFunc(edges, edgeID(2*previous+1), func(e edge, id edgeID) int { return cmp.Compare(e.id, id) })
		if !returned {
			continue
		}
		if only != noClient {
			return noClient
		}
		only = s.client
	}
	return only
}
