package leaders

import (
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// A tenure is the time for which a node has the role without a break. Each term begins one. So does any fact that
// shows a node with the role although it has no term, or has resigned:
//
//	a leads       the first tenure begins
//	b leads       a is deposed
//	a resigns     it is over
//	a restarts
//	a claims      a has resumed the role, as Redis does with its old configuration
type tenure struct {
	node *node
	// term is the node's last one, or nil.
	term *Term
	next *tenure
	// begun is the position by which the tenure had begun.
	begun int32
	// isResumed is set if no recorded takeover began it. It then began between resumedAfter and resumedBy.
	isResumed               bool
	resumedAfter, resumedBy instant

	// gaveUp is the end of the tenure.
	gaveUp change
	// words are the claims and the resignation. vouchedUntil is the position of the last one that surely speaks of
	// this tenure.
	words        []histories.RoleReport
	vouchedUntil int32
	// undatedResignation is the resignation, if it has no earliest and may be timely.
	undatedResignation *histories.Moment
	// killed is the first kill that may have ended the tenure, or nil.
	killed *recorded.Fault
	// lastServed is when the node last answered before it resigned.
	lastServed instant
	// firstFailure has, for each service, the position of the first request that failed after term.Fault began.
	firstFailure map[*service]int32
	// refusal is the first leader-only request that the node refused after the last one that it served, or nil.
	refusal *histories.Operation
}

// findTenures goes through a node's events and its leader-only answers, in order.
func (a *Account) findTenures(n *node) {
	since := int32(0)
	for _, r := range n.reports {
		a.findResumption(n, since, r.At.Position)
		since = r.At.Position
		switch r.Kind {
		case histories.ElectionReport:
			n.addTenure(&tenure{begun: since})
		case histories.ClaimReport:
			if n.hasResigned() {
				a.resume(n, a.earliest(r.At), a.latest(r.At))
			}
			n.addWord(r)
		default:
			a.addResignation(n, r)
		}
	}
	a.findResumption(n, since, histories.Open)
}

// hasResigned reports whether the events so far leave a node without the role.
func (n *node) hasResigned() bool {
	return len(n.tenures) == 0 || lastOf(n.tenures).resigned() != endOfTime
}

// resigned returns when the node's resignation was recorded, or endOfTime.
func (t *tenure) resigned() instant { return t.gaveUp.doneUnder(fact) }

func (n *node) addTenure(t *tenure) {
	t.node = n
	t.term = lastOf(recordedBy(n.terms, t.begun))
	if last := lastOf(n.tenures); last != nil {
		last.next = t
	}
	n.tenures = append(n.tenures, t)
}

func (n *node) addWord(r histories.RoleReport) {
	if !n.hasResigned() {
		t := lastOf(n.tenures)
		t.words = append(t.words, r)
	}
}

func (a *Account) addResignation(n *node, r histories.RoleReport) {
	kill := a.killAt(n, r.At.Position)
	isRestartRecorded := kill != nil && kill.Traits.Any(histories.Kills) && kill.Stop != histories.Open
	if isRestartRecorded && r.At.Latest < healingFrom(kill) {
		// A dead node says nothing. The recorder has only found it dead, and it may come back with the role.
		// The event's earliest still shows until when the node had the role.
		if r.Dated {
			n.addWord(r)
		}
		return
	}
	if len(n.tenures) == 0 { // it may have led in a term that is not recorded
		n.addTenure(&tenure{isResumed: true, resumedAfter: startOfTime})
	}
	n.addWord(r)
	n.noteFollowing(a.latest(r.At), fact)
}

// noteFollowing notes that the node had no role at an instant.
func (n *node) noteFollowing(at instant, proof Assumptions) {
	n.followed[proof] = append(n.followed[proof], at.position)
	if t := n.tenureAt(at.position); t != nil {
		t.gaveUp.noteDone(at, proof)
	}
}

// findResumption looks between two positions for a leader's answer from a node that has resigned, or never led.
func (a *Account) findResumption(n *node, from, to int32) {
	for _, op := range sentBetween(n.operations, from, to) {
		if !n.hasResigned() {
			return
		}
		if op.Outcome == histories.Happened && a.isDeclared(op) && a.hadResigned(n, op) {
			a.resume(n, a.sent(op), a.returned(op))
		}
	}
}

// resume explains why a node had the role at some moment between two instants. The simplest explanation is that its
// next term had begun. If no term can be missing, that also holds just before the term's earliest: a node may know
// of its election before those who name it.
func (a *Account) resume(n *node, from, to instant) {
	if past := len(recordedBy(n.terms, from.position)); past < len(n.terms) {
		next := n.terms[past]
		if next.earliest.before(to) {
			next.seenInRole = earlier(next.seenInRole, from)
			return
		}
		isWatched := a.timed && a.knowsMembers && next.dated
		if isWatched && next.earliest.time-to.time < LongestElection && next.previousOfKey.earliest.before(from) {
			next.earliest = from
			return
		}
	}
	// No recorded term explains the role, so a tenure begins without a takeover.
	t := &tenure{isResumed: true, resumedAfter: startOfTime, resumedBy: to, begun: to.position}
	if from != startOfTime {
		t.begun = from.position
	}
	if last := lastOf(n.tenures); last != nil {
		t.resumedAfter = last.resigned()
		// If the node was killed since it resigned, the restart is taken to have brought the role back. The node was a
		// follower until the kill, and this system's nodes do not always come back as followers.
		kills := func(f *recorded.Fault) bool { return f.Kills() && f.Hits(n.name) && f.Start > last.resigned().position }
		if kill := a.firstFault(n, last.resigned().position, t.begun, kills); kill != nil {
			t.resumedAfter = a.instant(kill.From, kill.Start)
			a.contradicted |= returnsFollowing
		}
	}
	n.addTenure(t)
}

// tenureAt returns the last tenure that had begun at a position, or nil.
func (n *node) tenureAt(position int32) *tenure {
	return lastOf(n.tenures[:sort.Search(len(n.tenures), func(i int) bool { return n.tenures[i].begun > position })])
}

// tenureAfter returns the tenure that follows t, or the first one if t is nil. It may return nil.
func (n *node) tenureAfter(t *tenure) *tenure {
	switch {
	case t != nil:
		return t.next
	case len(n.tenures) > 0:
		return n.tenures[0]
	}
	return nil
}

// hadResigned reports whether a node had resigned, or had never led, when an operation was sent.
func (a *Account) hadResigned(n *node, op *histories.Operation) bool {
	t := n.tenureAt(op.Invoked)
	return t == nil || t.resigned().before(a.sent(op))
}

// notBegun proves that a tenure, which may be nil, had not begun at an instant.
func (t *tenure) notBegun(at instant) Assumptions {
	switch {
	case t == nil:
		return fact
	case t.isResumed:
		return provenIf(at.before(t.resumedAfter), fact)
	case at.before(t.term.earliest):
		return fact
	}
	return provenIf(at.before(t.term.likelyEarliest), allTakeovers)
}

// isReplaced reports whether the history records a successor. t may be nil.
func (t *tenure) isReplaced() bool { return t != nil && t.term != nil && t.term.ReplacedBy != nil }

// operations returns those that were sent to the node from the start of the tenure until the start of the next.
func (t *tenure) operations() []*histories.Operation {
	end := histories.Open
	if t.next != nil {
		end = t.next.begun
	}
	return sentBetween(t.node.operations, t.begun, end)
}

// operationsByTenure yields each operation of a node, with the last tenure that had begun when it was sent, or nil.
func (n *node) operationsByTenure(yield func(*tenure, *histories.Operation) bool) {
	var t *tenure
	for _, op := range n.operations {
		for next := n.tenureAfter(t); next != nil && next.begun <= op.Invoked; next = next.next {
			t = next
		}
		if !yield(t, op) {
			return
		}
	}
}
