package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A node has the role while it takes itself for the leader, and a tenure is an unbroken time in which it
// has the role. This file divides the history of each node into tenures.
//
// Normally a tenure begins with the node's event "leads", and ends with its event "resigns". But a node
// may also be seen with the role outside these events. It may say that it leads (the event "claims"), or
// serve an operation that only leaders serve. There are two explanations:
//
//	n1 claims; n1 leads                   the takeover was recorded late
//	n1 resigns; n1 restarts; n1 claims    n1 got the role back without a takeover
//
// Redis does the second when it restarts with its old configuration. We call that a resumed tenure.
//
// A term is the time from one recorded takeover to the next. In the first example, the claim tells
// us more about when n1's term began. So this file also keeps the bounds on the start of each term
// (termStart).

// tenureBuilder fills a tenureTable.
type tenureBuilder struct {
	*indexedHistory
	table *tenureTable
}

// findTenures returns the tenures of all nodes, and the bounds on the start of each term.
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

// addTenuresOf finds the tenures of one node. It goes through the node's reports of its role
// ("leads", "claims" and "resigns") in order, and through the operations between these reports.
func (b tenureBuilder) addTenuresOf(n *node) {
	position := int32(0)
	for _, r := range n.reports {
		b.noteLeaderOnlyAnswers(n, position, r.At.Position)
		position = r.At.Position
		switch r.Kind {
		case histories.ElectionReport:
			b.addTenure(n, &tenure{begun: position})
		case histories.ClaimReport:
			if !b.hasRole(n) {
				b.noteRoleOutsideTenure(n, b.earliest(r.At), b.latest(r.At))
			}
			b.addReport(n, r)
		default: // a resignation
			b.addResignation(n, r)
		}
	}
	b.noteLeaderOnlyAnswers(n, position, histories.Open)
}

// lastTenure returns the node's last tenure so far, or nil.
func (b tenureBuilder) lastTenure(n *node) *tenure { return lastOf(b.table.byNode[n.index]) }

// hasRole reports whether the node has a tenure so far from which it has not resigned.
func (b tenureBuilder) hasRole(n *node) bool {
	last := b.lastTenure(n)
	return last != nil && last.resigned == endOfTime
}

// addTenure appends t to the tenures of a node. It links t to the node's last term, and leaves t
// without a resignation.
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

// addResignation ends the node's current tenure at an event "resigns". The exception is a
// resignation that was recorded while the node was dead:
//
//	n1 leads; n1 is killed; n1 resigns; n1 restarts
//
// A dead node cannot resign. The recorder, the program that wrote the history, only failed to reach
// n1. n1 may restart with the role, so its tenure goes on.
func (b tenureBuilder) addResignation(n *node, r histories.RoleReport) {
	kill := b.faults.findKillAt(n, r.At.Position)
	isRestartRecorded := kill != nil && kill.Traits.Any(histories.Kills) && kill.Stop != histories.Open
	if isRestartRecorded && r.At.Latest < healingFrom(kill) {
		// The event came before the restart began, so the node was dead. Keep the event as a report
		// if it is dated, that is, if it also says when the recorder last saw the node with the
		// role.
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

// noteLeaderOnlyAnswers looks between two positions for leader-only operations that a node served
// although it had resigned, or had never led.
func (b tenureBuilder) noteLeaderOnlyAnswers(n *node, from, to int32) {
	for _, op := range sentBetween(n.operations, from, to) {
		if b.hasRole(n) {
			return
		}
		if op.Outcome == histories.Happened && b.isDeclaredLeaderOnly(op) && b.table.hadResigned(n, op) {
			b.noteRoleOutsideTenure(n, b.sent(op), b.returned(op))
		}
	}
}

// noteRoleOutsideTenure handles a node that had the role at some point between the instants from and
// to, although it has no current tenure. Suppose that n1 claims the role at 5 s, and that its next
// "leads" is recorded at 6 s. What happens depends on the earliest time at which the history allows
// that takeover:
//
//	4.0 s           the term had begun by the claim, which is noted in seenInRole
//	5.5 s           the bound is probably a little late, and may be moved back to the claim
//	no next term    n1 gets a resumed tenure
//
// The node also gets a resumed tenure if the bound cannot be moved.
func (b tenureBuilder) noteRoleOutsideTenure(n *node, from, to instant) {
	if nextIndex := len(recordedBy(n.terms, from.position)); nextIndex < len(n.terms) {
		next := n.terms[nextIndex]
		start := b.table.startOf(next)
		if start.earliest.before(to) {
			start.seenInRole = earlier(start.seenInRole, from)
			return
		}
		// The history says that the next term began only after the node was seen with the role. But
		// the recorder may have asked other nodes, which learn of an election later than its winner
		// does. So move the start of the term back, if all of these are true:
		//
		//   - The recorder watched the cluster: it gave times, listed the members, and gave an earliest
		//     time for this takeover.
		//   - The start moves by less than about one election.
		//   - The term still begins after the previous term.
		isWatched := b.hasTimes && b.knowsMembers && next.isDated
		isShortlyBefore := start.earliest.time-to.time < verdicts.LongestElection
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
	// The node got the role back at some point between resumedAfter and resumedBy. The code below
	// tightens the lower bound.
	t := &tenure{isResumed: true, resumedAfter: startOfTime, resumedBy: to, begun: to.position}
	if from != startOfTime { // the lower bound is known
		t.begun = from.position
	}
	if last := b.lastTenure(n); last != nil {
		t.resumedAfter = last.resigned
		// If the node was killed after it resigned, we take it that the restart brought the role back.
		// So the tenure began after the kill. This also disproves the assumption returns-following, which
		// says that a killed node restarts as a follower.
		isLaterKill := func(f *recorded.Fault) bool { return f.Kills() && f.Hits(n.name) && f.Start > last.resigned.position }
		if kill := b.faults.findFirst(n, last.resigned.position, t.begun, isLaterKill); kill != nil {
			t.resumedAfter = b.instant(kill.From, kill.Start)
			b.table.contradicted |= verdicts.AssumeReturnsFollowing
		}
	}
	b.addTenure(n, t)
}
