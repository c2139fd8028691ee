package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file has the stage of NewTimeline that finds when each node had the role, that is, took itself
// for the leader. A term runs from one recorded takeover (the event "leads") to the next, and normally
// begins a tenure. But a node may also show the role without a takeover, as Redis does when it restarts
// with its old configuration. We call that a resumed tenure. An event is dated if it has the field
// earliest, which says when the change had not happened yet.

// tenureBuilder divides the history of each node into tenures, which are the times in which the node
// took itself for the leader. Two kinds of facts show that a node has the role: its events "leads"
// and "claims", and its success at an operation that the history declares to be leader-only.
type tenureBuilder struct {
	*indexedHistory
	table *tenureTable
}

func findTenures(history *indexedHistory) *tenureTable {
	table := &tenureTable{
		history:      history,
		byNode:       make([][]*tenure, history.nodeTableSize()),
		resignations: make([][]int32, history.nodeTableSize()),
	}
	for _, t := range history.terms.all {
		table.starts = append(table.starts, termStart{earliest: t.earliestByEvents, seenInRole: endOfTime})
	}
	b := tenureBuilder{history, table}
	for n := range history.namedNodes {
		b.addTenuresOf(n)
	}
	return table
}

// addTenuresOf goes through a node's events, and the operations between them, in order.
func (b tenureBuilder) addTenuresOf(n *node) {
	position := int32(0)
	for _, r := range n.reports {
		b.explainLeaderOnlyAnswers(n, position, r.At.Position)
		position = r.At.Position
		switch r.Kind {
		case histories.ElectionReport:
			b.addTenure(n, &tenure{begun: position})
		case histories.ClaimReport:
			if !b.hasRole(n) {
				b.explainRole(n, b.earliest(r.At), b.latest(r.At))
			}
			b.addReport(n, r)
		default:
			b.addResignation(n, r)
		}
	}
	b.explainLeaderOnlyAnswers(n, position, histories.Open)
}

// lastTenure returns the node's last tenure so far, or nil.
func (b tenureBuilder) lastTenure(n *node) *tenure { return lastOf(b.table.byNode[n.index]) }

// hasRole reports whether the node has a tenure so far from which it has not resigned.
func (b tenureBuilder) hasRole(n *node) bool {
	last := b.lastTenure(n)
	return last != nil && last.resigned == endOfTime
}

func (b tenureBuilder) addTenure(n *node, t *tenure) {
	t.index = b.table.count
	t.node = n
	t.term = lastOf(recordedBy(n.terms, t.begun))
	t.resigned = endOfTime
	if last := b.lastTenure(n); last != nil {
		last.next = t
	}
	b.table.byNode[n.index] = append(b.table.byNode[n.index], t)
	b.table.count++
}

// addReport adds a claim or a resignation to the node's current tenure, if it has one.
func (b tenureBuilder) addReport(n *node, r histories.RoleReport) {
	if b.hasRole(n) {
		t := b.lastTenure(n)
		t.reports = append(t.reports, r)
	}
}

func (b tenureBuilder) addResignation(n *node, r histories.RoleReport) {
	kill := b.faults.findKillAt(n, r.At.Position)
	isRestartRecorded := kill != nil && kill.Traits.Any(histories.Kills) && kill.Stop != histories.Open
	if isRestartRecorded && r.At.Latest < healingFrom(kill) {
		// A dead node cannot resign. The recorder has only found it dead, and it may come back with the
		// role, so the tenure goes on. The field earliest still shows until when the node had the role.
		if r.Dated {
			b.addReport(n, r)
		}
		return
	}
	if b.lastTenure(n) == nil { // the node may have led in a term that is not recorded
		b.addTenure(n, &tenure{isResumed: true, resumedAfter: startOfTime})
	}
	b.addReport(n, r)
	b.table.resignations[n.index] = append(b.table.resignations[n.index], r.At.Position)
	if t := b.table.at(n, r.At.Position); t != nil {
		t.resigned = earlier(t.resigned, b.latest(r.At))
	}
}

// explainLeaderOnlyAnswers looks between two positions for leader-only operations that a node served
// although it had resigned, or had never led.
func (b tenureBuilder) explainLeaderOnlyAnswers(n *node, from, to int32) {
	for _, op := range sentBetween(n.operations, from, to) {
		if b.hasRole(n) {
			return
		}
		if op.Outcome == histories.Happened && b.isDeclaredLeaderOnly(op) && b.table.hadResigned(n, op) {
			b.explainRole(n, b.sent(op), b.returned(op))
		}
	}
}

// explainRole accounts for a node that had the role at some point between two instants, although it
// has no current tenure. The simplest explanation is that its next term had already begun, and was
// recorded late. If that does not fit, the node gets a resumed tenure.
func (b tenureBuilder) explainRole(n *node, from, to instant) {
	if nextIndex := len(recordedBy(n.terms, from.position)); nextIndex < len(n.terms) {
		next := n.terms[nextIndex]
		start := b.table.startOf(next)
		if start.earliest.before(to) {
			start.seenInRole = earlier(start.seenInRole, from)
			return
		}
		// A node may know of its election before the nodes that the recorder asks do. So if the
		// recorder watched all nodes, the next term also explains a role shortly before its field
		// earliest. The term must still begin after the term before it.
		isWatched := b.hasTimes && b.knowsMembers && next.isDated
		isShortlyBefore := start.earliest.time-to.time < LongestElection
		if isWatched && isShortlyBefore && b.table.startOf(next.previous).earliest.before(from) {
			start.earliest = from
			return
		}
	}
	b.addResumedTenure(n, from, to)
}

// addResumedTenure adds a tenure without a takeover, for a node that had the role at some point
// between two instants.
func (b tenureBuilder) addResumedTenure(n *node, from, to instant) {
	t := &tenure{isResumed: true, resumedAfter: startOfTime, resumedBy: to, begun: to.position}
	if from != startOfTime {
		t.begun = from.position
	}
	if last := b.lastTenure(n); last != nil {
		t.resumedAfter = last.resigned
		// If the node was killed after it resigned, we take it that the restart brought the role
		// back. So the node was a follower until the kill, and this system's nodes do not always
		// restart as followers.
		isLaterKill := func(f *recorded.Fault) bool { return f.Kills() && f.Hits(n.name) && f.Start > last.resigned.position }
		if kill := b.faults.findFirst(n, last.resigned.position, t.begun, isLaterKill); kill != nil {
			t.resumedAfter = b.instant(kill.From, kill.Start)
			b.table.contradicted |= returnsFollowing
		}
	}
	b.addTenure(n, t)
}
