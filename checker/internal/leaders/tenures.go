package leaders

import (
	"iter"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has the types that say when each node of a store took itself for the leader. A term runs from
// one recorded takeover (the event "leads") to the next. A position is the index of an event in the
// history, and an instant is a time together with a position.

// A tenure is a time in which a node has the leader's role without a break, that is, takes itself for
// the leader. Each term begins a tenure, but the tenure may outlast the term. A tenure also begins
// when a node is seen with the role although it has no term, or has resigned:
//
//	n1 leads      the first tenure of n1 begins
//	n2 leads      the term of n1 ends, but its tenure goes on: n1 is deposed
//	n1 resigns    the tenure ends
//	n1 restarts
//	n1 claims     a second tenure: n1 has resumed the role, as Redis does with its old configuration
type tenure struct {
	// index is the place of the tenure in the tables of later stages.
	index int
	node  *node
	// term is the node's last term when the tenure began, or nil if it had none.
	term *Term
	// next is the node's next tenure, or nil.
	next *tenure
	// begun is the position by which the tenure had begun.
	begun int32
	// isResumed is set if no recorded takeover began the tenure. It then began between resumedAfter
	// and resumedBy.
	isResumed               bool
	resumedAfter, resumedBy instant
	// resigned is when the node's resignation was recorded, or endOfTime. The node may have given up
	// the role earlier.
	resigned instant
	// reports are the events in which the node claimed to lead during the tenure, followed by its
	// resignation.
	reports []histories.RoleReport
}

// isReplaced reports whether the history records a successor to the tenure's term. t may be nil.
func (t *tenure) isReplaced() bool { return t != nil && t.term != nil && t.term.ReplacedBy != nil }

// operations returns the operations that were sent to the node from the start of the tenure until the
// start of its next tenure. Some of them may come after the resignation.
func (t *tenure) operations() []*histories.Operation {
	end := histories.Open
	if t.next != nil {
		end = t.next.begun
	}
	return sentBetween(t.node.operations, t.begun, end)
}

// tenureTable has the tenures of all nodes. It is the result of findTenures, and needs no assumptions.
type tenureTable struct {
	history *indexedHistory
	// byNode has the tenures of each node in order, and count is their total number.
	byNode [][]*tenure
	count  int
	// resignations has, for each node, the positions at which it resigned.
	resignations [][]int32
	// starts has an entry for each term.
	starts []termStart
	// contradicted has the assumptions that the tenures disprove.
	contradicted verdicts.Assumptions
}

// termStart is what the facts say about when a term began.
type termStart struct {
	// earliest is the lower bound on the takeover.
	earliest instant
	// seenInRole is when the node was first seen with the role, if that was before the event "leads".
	// Otherwise it is endOfTime.
	seenInRole instant
}

func (table *tenureTable) startOf(t *Term) *termStart { return &table.starts[t.index] }

// at returns the last tenure of a node that had begun at a position, or nil. The tenure may have ended.
func (table *tenureTable) at(n *node, position int32) *tenure {
	tenures := table.byNode[n.index]
	return lastOf(tenures[:sort.Search(len(tenures), func(i int) bool { return tenures[i].begun > position })])
}

// after returns the tenure of a node that follows t, or the node's first tenure if t is nil. It
// returns nil if there is none.
func (table *tenureTable) after(n *node, t *tenure) *tenure {
	switch {
	case t != nil:
		return t.next
	case len(table.byNode[n.index]) > 0:
		return table.byNode[n.index][0]
	}
	return nil
}

// replaced returns the tenures whose terms have a recorded successor, node by node.
func (table *tenureTable) replaced() []*tenure {
	return slices.DeleteFunc(slices.Concat(table.byNode...), func(t *tenure) bool { return !t.isReplaced() })
}

// operationsWithTenures yields each operation of a node, together with the last tenure that had begun
// when the operation was sent, or nil.
func (table *tenureTable) operationsWithTenures(n *node) iter.Seq2[*tenure, *histories.Operation] {
	return func(yield func(*tenure, *histories.Operation) bool) {
		var t *tenure
		next := table.after(n, nil)
		for _, op := range n.operations {
			for ; next != nil && next.begun <= op.Invoked; next = next.next {
				t = next
			}
			if !yield(t, op) {
				return
			}
		}
	}
}

// hadResigned reports whether a node had resigned, or had never led, when an operation was sent.
func (table *tenureTable) hadResigned(n *node, op *histories.Operation) bool {
	t := table.at(n, op.Invoked)
	return t == nil || t.resigned.before(table.history.sent(op))
}

// plausibleStart returns the earliest instant at which the takeover that began a term plausibly
// happened. There are three cases:
//
//   - The term is the first, or its event "leads" gives an earliest time (isDated). The known lower
//     bound is used as it is.
//   - A fault had killed, paused or cut off the old leader. The takeover is taken to follow the start
//     of that fault, unless the new leader was seen with the role even earlier.
//   - Otherwise isBounded is false, and from may be as early as the previous takeover.
func (table *tenureTable) plausibleStart(t *Term) (from instant, isBounded bool) {
	start := table.startOf(t)
	switch old := t.previous; {
	case old == nil || (t.isDated && table.history.hasTimes):
		return start.earliest, true
	case old.wasTakenOut():
		faultBegan := table.history.instant(old.Fault.From, old.Fault.Start)
		return later(start.earliest, earlier(start.seenInRole, faultBegan)), true
	}
	return start.earliest, false
}

// mayHaveBegun reports whether a term had plausibly begun when an operation returned. It is false if
// t is nil.
func (table *tenureTable) mayHaveBegun(t *Term, op *histories.Operation) bool {
	if t == nil {
		return false
	}
	from, _ := table.plausibleStart(t)
	return from.before(table.history.returned(op))
}
