package verify

import (
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds when each node took itself for the leader. Such a time is a tenure, and may outlast the node's term:
//
//	n1 leads      a term of n1 begins, and a tenure
//	n2 leads      the successor: the term of n1 is over, but its tenure goes on
//	n1 resigns    the tenure ends, as it does if n1 answers as follower
//	n1 claims     a second tenure of the same term begins, as it does if n1 answers as leader
//	n1 leads      the reelection, which begins a new term of n1

const (
	// reactionTime is how long a node may take to feel that a fault has begun or ended.
	reactionTime = int64(100 * time.Millisecond)
	// electionTime is how long before its field "earliest" a takeover may have happened.
	electionTime = int64(time.Second)

	killingTraits = histories.Kills | histories.Restarts | histories.CutsPower | histories.Wipes | histories.Removes
)

// office is a term, as the node that won it sees it. It lasts until that node has surely won another.
type office struct {
	led *Leadership
	// node is "" if the leader is not known.
	node  string
	epoch histories.Version
	// began is the position that showed the term. It is beforeHistory if the node was seen to lead without any term.
	began int32
	// next is the next term, and successor the next one that surely is new. Each is nil if there is none, or if the same
	// node won it.
	next, successor *Term
	// reelection is the node's own next term that surely is new, or nil.
	reelection *Term
	// mayBeOverFrom is the position from which the node may have a later term, which is marked as MayBeOld. Otherwise it is Open.
	mayBeOverFrom int32
}

const beforeHistory = -1

// tenure is a time in which a node took itself for the leader.
type tenure struct {
	*office
	// from is the position that first showed the node with the role, and lastShown the last one.
	from, lastShown int32
	// claimedUntil is a time until which the node surely had the role, or 0.
	claimedUntil int64
	// end is when the node was seen to have stepped down, or nil.
	end *histories.Moment
}

// tenureTable has the tenures of each node of one leadership, in order. A node's first tenure is empty, and
// stands for the time before it was seen to lead.
type tenureTable struct {
	led    *Leadership
	byNode map[string][]*tenure
	// nodes has the keys of byNode in a fixed order.
	nodes []string
}

// findTenures goes through the terms and the statements of a leadership in order.
func findTenures(h *histories.History, led *Leadership, faults *faultIndex) *tenureTable {
	table := &tenureTable{led: led, byNode: map[string][]*tenure{}}
	nextTerm := 0
	for _, s := range led.statements {
		for ; nextTerm < len(led.Terms) && led.Terms[nextTerm].Began.Position <= s.position; nextTerm++ {
			table.addTerm(nextTerm)
		}
		if s.report != nil {
			table.addReport(s.report, faults)
		} else {
			table.addAnswer(h.Nodes[s.op.Node], h.RoleAnswerOf(s.op).Role, s.op)
		}
	}
	return table
}

// last returns the latest tenure of a node so far.
func (table *tenureTable) last(node string) *tenure {
	if table.byNode[node] == nil {
		never := &histories.Moment{Position: beforeHistory, Latest: histories.UnknownTime}
		table.byNode[node] = []*tenure{{office: table.newOffice(node, beforeHistory), from: beforeHistory, end: never}}
		table.nodes = append(table.nodes, node)
	}
	return table.byNode[node][len(table.byNode[node])-1]
}

// at returns the last tenure of a node that had begun by a position. It may have ended.
func (table *tenureTable) at(node string, position int32) *tenure {
	if last := table.last(node); last.from <= position {
		return last
	}
	all := table.byNode[node]
	return all[sort.Search(len(all), func(i int) bool { return all[i].from > position })-1]
}

// newOffice returns the office of a node for the term with an index, which may be beforeHistory.
func (table *tenureTable) newOffice(node string, term int) *office {
	o := &office{led: table.led, node: node, began: beforeHistory, mayBeOverFrom: histories.Open}
	if term != beforeHistory {
		o.began = table.led.Terms[term].Began.Position
		o.epoch = table.led.Terms[term].Epoch
	}
	later := table.led.Terms[term+1:]
	if len(later) > 0 && later[0].Node != node {
		o.next = &later[0]
	}
	if i := slices.IndexFunc(later, func(t Term) bool { return !t.MayBeOld }); i >= 0 && later[i].Node != node {
		o.successor = &later[i]
	}
	return o
}

func (table *tenureTable) addTerm(index int) {
	term := &table.led.Terms[index]
	if term.Node == "" {
		return
	}
	old := table.last(term.Node)
	if term.MayBeOld {
		old.mayBeOverFrom = min(old.mayBeOverFrom, term.Began.Position)
		return
	}
	old.reelection = term
	table.begin(table.newOffice(term.Node, index), term.Began.Position)
}

func (table *tenureTable) begin(o *office, position int32) {
	table.byNode[o.node] = append(table.byNode[o.node], &tenure{office: o, from: position, lastShown: position})
}

func (table *tenureTable) addReport(r *histories.RoleReport, faults *faultIndex) {
	t := table.last(r.Node)
	switch {
	case r.Kind == histories.ClaimReport:
		// A second event "leads" may be about a new election, unless it has the old epoch.
		isOfThisTerm := !r.Repeated || (r.Epoch != histories.Version{} && r.Epoch == t.epoch)
		t = table.addSignOfRole(t, r.At.Position)
		if isOfThisTerm {
			t.claimedUntil = max(t.claimedUntil, r.At.Earliest)
		}
	case r.Kind == histories.ResignationReport && t.end == nil:
		if r.Dated {
			t.claimedUntil = max(t.claimedUntil, r.At.Earliest)
		}
		if !faults.wasDeadAt(r.Node, r.At) { // a dead node cannot resign, and may restart with the role
			t.end = &r.At
		}
	}
}

func (table *tenureTable) addAnswer(node string, role histories.Role, op *histories.Operation) {
	t := table.last(node)
	switch {
	case role == histories.LeaderRole && (t.end == nil || t.end.Position < op.Invoked):
		t = table.addSignOfRole(t, op.Completed)
		if op.Completed < t.mayBeOverFrom {
			t.claimedUntil = max(t.claimedUntil, op.Call)
		}
	case role == histories.FollowerRole && t.end == nil && t.from < op.Completed:
		t.end = &histories.Moment{Latest: op.Return, Position: op.Completed}
	}
}

// addSignOfRole notes that the node of its latest tenure t had the role at a position, and returns its tenure at that position.
func (table *tenureTable) addSignOfRole(t *tenure, position int32) *tenure {
	if t.end != nil {
		table.begin(t.office, position)
		t = table.last(t.node)
	}
	t.lastShown = position
	return t
}

// hadEnded reports whether a tenure was seen to be over before an event, which has a position and a time.
func (t *tenure) hadEnded(position int32, at int64) bool {
	if t.end == nil {
		return false
	}
	return t.end.Position < position || (t.end.Latest != histories.UnknownTime && t.end.Latest <= at)
}

// mayBeReelectedAt reports whether the node may have won its next election when an answer arrived. Elections are recorded
// late, and one without the field "earliest" may have happened at any time before.
func (o *office) mayBeReelectedAt(op *histories.Operation) bool {
	next := o.reelection
	if next == nil {
		return false
	}
	isFirstTerm := next == &o.led.Terms[0]
	return isFirstTerm || !next.isDated || op.Return >= next.Began.Earliest-electionTime
}
