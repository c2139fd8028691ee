package leaders

import (
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// The check for lost writes must decide what it means that a read lacks an acknowledged write:
//
//	write 1 at n1; write 2 at n1; read 1 at n2
//
// If n2 is a follower, it may only be lagging. If n2 has taken over from n1, later writes build on a state
// without the 2. Writers answers the questions that tell these apart:
//
//	writers_holder.go        on which node did the write depend? That node, n1 above, is its holder
//	writers_replaced.go      had the holder lost the lead by the time of the read?
//	writers_succession.go    had the node of the read taken over?
//	writers_forwarding.go    do followers take writes too, and forward them?
//	writers_unrecorded.go    what shows a failover if no leader is recorded?
//
// This file builds the index that they share. In all of them, a node that is an int16 is an index into
// History.Nodes, where 0 means that the history does not name the node. A term that is an int is an index into Writers.terms.

// beforeFirstTerm is the index of the term of an operation that precedes all recorded terms, or has none. As for any
// other index, the next term is the one at index + 1.
const beforeFirstTerm = -1

// Writers says which node takes the writes of one leadership, so that later writes build on its state.
// That is the recorded leader if there is one. Otherwise it is any node that acknowledges writes,
// unless the nodes are seen to forward them:
//
//	write 1 at n2; write 2 at n1; read 2 at n2; write 3 at n2
//
// n2 follows n1 between two writes of its own. Two failovers would give the same history, but hardly
// within forwardingWindow.
type Writers struct {
	timeline *Timeline
	h        *histories.History
	// terms has the recorded terms of the leadership in order. It may be empty.
	terms []*Term
	// acks has the acknowledged writes in order of invocation, and acksAt has them by node.
	acks   []*histories.Operation
	acksAt [][]*histories.Operation
	// operations returns all operations by node.
	operations func() [][]*histories.Operation
	// forwarding caches whether a slice of time has a read that shows forwarding, such as the read of 2 above.
	forwarding map[int64]bool
}

// Writers returns a function that gives the Writers of a key's leadership.
func (t *Timeline) Writers() func(written.Key) *Writers {
	x := t.history
	operations := sync.OnceValue(x.operationsByNode)
	newWriters := func(led histories.Value) *Writers {
		w := &Writers{timeline: t, h: x.h, acksAt: make([][]*histories.Operation, len(x.h.Nodes)), operations: operations, forwarding: map[int64]bool{}}
		if l := x.terms.leaderships[led]; l != nil {
			w.terms = l.terms
		}
		return w
	}
	ofCluster := newWriters(histories.Nil)
	ofKeys := map[histories.Value]*Writers{}
	writersOf := func(led histories.Value) *Writers {
		if led.IsNil() {
			return ofCluster
		}
		if ofKeys[led] == nil {
			ofKeys[led] = newWriters(led)
		}
		return ofKeys[led]
	}
	// Give each acknowledged write to each leadership whose keys it changes, once. A transaction may have several.
	var ledKeys []histories.Value
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		if op.Outcome != histories.Happened || !x.roles.Writes(op) {
			continue
		}
		ledKeys = ledKeys[:0]
		for access := range written.Accesses(x.h, op) {
			led := x.scopes.LedKeyFor(access.Key)
			if !access.Changes() || slices.Contains(ledKeys, led) {
				continue
			}
			ledKeys = append(ledKeys, led)
			w := writersOf(led)
			w.acks = appendDoubling(w.acks, op)
			w.acksAt[op.Node] = appendDoubling(w.acksAt[op.Node], op)
		}
	}
	return func(key written.Key) *Writers { return writersOf(x.scopes.LedKeyFor(key)) }
}

func (x *indexedHistory) operationsByNode() [][]*histories.Operation {
	all := make([][]*histories.Operation, len(x.h.Nodes))
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		all[op.Node] = appendDoubling(all[op.Node], op)
	}
	return all
}

// Acks returns the acknowledged writes that were sent to a node from one position on, and before another.
func (w *Writers) Acks(node int16, from, to int32) []*histories.Operation {
	return sentBetween(w.acksAt[node], from, to)
}

// termIndexAt returns the index of the term in which an operation began, or beforeFirstTerm. Terms
// are recorded late, so that is the next term if the operation's own node may already have begun it.
func (w *Writers) termIndexAt(op *histories.Operation) int {
	next := len(recordedBy(w.terms, op.Invoked))
	if w.isTermOf(next, op.Node) && w.terms[next].Began.Earliest < op.Call {
		return next
	}
	return next - 1
}

// indexOf returns the index of a term in w.terms. Term.index differs from that, since it counts the terms of all leaderships.
func (w *Writers) indexOf(term *Term) int {
	return sort.Search(len(w.terms), func(i int) bool { return w.terms[i].index >= term.index })
}

// isTermOf reports whether there is a term with an index, and a node was its leader.
func (w *Writers) isTermOf(term int, node int16) bool {
	return term >= 0 && term < len(w.terms) && w.terms[term].Node == w.h.Nodes[node]
}

// servesBetween reports whether a node acknowledged a write that began between two positions.
func (w *Writers) servesBetween(name string, from, to int32) bool {
	node := slices.Index(w.h.Nodes, name)
	return node > 0 && len(w.Acks(int16(node), from, to)) > 0
}

// NamesLeaders reports whether the leadership has any recorded term.
func (w *Writers) NamesLeaders() bool { return len(w.terms) > 0 }
