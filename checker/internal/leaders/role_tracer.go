package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file walks through the answers of one leadership (the cluster, a key or a shard) in order. It writes the events
// "leads", "claims" and "resigns" that the roles on these answers imply (see role_answers.go).
//
// A sighting is an answer that shows the role of a node. It is hearsay if it names another node as leader. A report is
// an event about a role that the history already has. A position is the index of an event in the history.
//
// trace is the main loop. It applies the reports, and turns an answer as follower into a resignation. It passes the
// other sightings to role_decisions.go, which calls back elect or claim.

// These two values lie below all real epochs and positions. The comparisons in role_decisions.go rely on that.
const (
	noEpochYet   = -1
	neverElected = -1
)

// termTracer turns the sightings of one leadership into events.
type termTracer struct {
	h *histories.History
	// roles says which operations read and which write. It has nothing to do with the roles of nodes.
	roles *recorded.Roles
	// evidence tells which writes a read returned or missed. It is built on first use.
	evidence func() *missFinder
	// key is the key or shard that is led, or Nil for the cluster.
	key   histories.Value
	nodes map[string]*tracedNode
	// reports has the recorded events that are still ahead, and elections the ones that begin a term.
	reports, elections []histories.RoleReport

	// leader is the node that was elected last, or nil, and electedBy is the operation that showed its election.
	leader    *tracedNode
	electedBy *histories.Operation
	// isOnlyRecorded is set if an event has recorded that election, and the leader has not answered as such since.
	isOnlyRecorded bool
	// firstEpoch is the epoch of the first inferred election, if that began the first term and had an epoch. Otherwise it is 0.
	firstEpoch int64
	// highestEpoch is the highest epoch so far, or noEpochYet.
	highestEpoch int64
	// lacksEpoch is set if the last election was recorded without an epoch, and no answer has shown a new one since.
	lacksEpoch bool
	// winners has the node that led in each epoch, as far as that is known.
	winners map[histories.Version]string
	// starts has the start of each term so far, in order.
	starts []tracedTerm

	// events has the events that were inferred so far.
	events []histories.Event
}

// tracedTerm is the election with which a term began.
type tracedTerm struct {
	epoch    histories.Version
	position int32
	at       int64
}

// tracedNode is what the answers so far have shown about one node.
type tracedNode struct {
	name string
	// isStandIn is set if this is no real node, but stands for the unknown leader of an epoch.
	isStandIn bool
	// hasRole is set while the node acts as leader, whether or not it is the newest one.
	hasRole bool
	// wasNamed is set if only other nodes have told of its last election so far.
	wasNamed bool
	// isDeposed is set if the node, since it was replaced, has been seen to lead with a state that differs from its successor's.
	isDeposed bool
	// mayLeadAgain is set if the node has taken a write since it was replaced, and nothing shows whether it was elected again.
	mayLeadAgain bool

	// termBegan is the position of its last election, or neverElected.
	termBegan int32
	// replacedAt is the position of the next election of another node, or histories.Open.
	replacedAt int32
	// recordedResignation is the position of its last event "resigns", or 0.
	recordedResignation int32
	// These are its last answers as leader and as follower, and the one that showed its last resignation. Each may be nil.
	lastLeading, lastFollowing, resignedBy *histories.Operation

	// pending has the node's own answers that trace has not finished with, including the one that is being processed.
	pending []sightingRef
	// ledAhead and finding keep what countLeadingAhead and lookAhead have found in pending.
	ledAhead int
	finding  readFinding
}

// node returns the node with a name, and creates it if needed.
func (t *termTracer) node(name string) *tracedNode {
	if t.nodes[name] == nil {
		t.nodes[name] = &tracedNode{name: name, termBegan: neverElected, replacedAt: histories.Open}
	}
	return t.nodes[name]
}

// trace goes through the answers and the recorded events of the leadership in order, and returns the events that it infers.
func (t *termTracer) trace(sightings []sightingRef) []histories.Event {
	if len(sightings) == 0 {
		return nil
	}
	nodes := make([]*tracedNode, len(t.h.Nodes))
	for i, own := range groupByNode(t.h, sightings) {
		if len(own) > 0 {
			nodes[i] = t.node(t.h.Nodes[i])
			nodes[i].pending = own
		}
	}
	t.elections = slices.DeleteFunc(slices.Clone(t.reports), func(r histories.RoleReport) bool { return r.Kind != histories.ElectionReport })
	if slices.ContainsFunc(sightings, func(ref sightingRef) bool { return ref.kind == ofEpoch }) {
		t.winners = findWinners(t.h, t.elections, sightings)
	}
	for _, ref := range sightings {
		for len(t.reports) > 0 && t.reports[0].At.Position < ref.position {
			t.followReport(t.reports[0])
			t.reports = t.reports[1:]
		}
		s := ref.resolve(t.h)
		if ref.kind == ofNamedLeader {
			t.heardOfLeader(t.node(s.Leader), s)
			continue
		}
		if ref.kind == ofEpoch {
			t.sawEpoch(s)
			continue
		}
		n := nodes[s.Node]
		switch {
		case ref.leads && t.isExplainedByReport(n, s): // the history has the event already
		case ref.leads:
			t.sawLeader(n, s)
		case n == t.leader && t.isOnlyRecorded: // a script may record a promotion before it takes effect
		default: // an answer as follower
			t.resign(n, s)
			n.lastFollowing = s.Operation
		}
		// The answer is no longer ahead.
		n.pending = n.pending[1:]
		n.ledAhead = max(0, n.ledAhead-1)
	}
	return t.events
}

// followReport brings the state up to a recorded event, which counts like an answer that took no time.
func (t *termTracer) followReport(r histories.RoleReport) {
	n := t.node(r.Node)
	answer := &histories.Operation{Call: r.At.Latest, Return: r.At.Latest, Invoked: r.At.Position, Completed: r.At.Position}
	n.hasRole = r.Kind != histories.ResignationReport
	if !n.hasRole {
		n.recordedResignation = r.At.Position
		return
	}
	n.lastLeading = answer
	if r.Kind == histories.ElectionReport {
		t.elections = t.elections[1:]
		t.beginTerm(n, answer, r.Epoch, r.At.Position)
		t.isOnlyRecorded = true
		t.lacksEpoch = r.Epoch == histories.Version{}
	}
}

// isExplainedByReport reports whether a recorded event accounts for an answer as leader: the node resigned while
// the request was under way, or its election is about to be recorded.
func (t *termTracer) isExplainedByReport(n *tracedNode, s sighting) bool {
	if s.Invoked < n.recordedResignation {
		return true
	}
	epoch, hasEpoch := s.Epoch.Get()
	winsNextElection := len(t.elections) > 0 && t.elections[0].Node == n.name
	// An answer with an epoch that was already seen cannot belong to that election.
	hasOldEpoch := hasEpoch && epoch <= t.highestEpoch
	if !winsNextElection || hasOldEpoch {
		return false
	}
	return mayHaveHappened(t.elections[0], s)
}

// mayHaveHappened reports whether an election that is recorded later may have happened before an answer arrived.
func mayHaveHappened(election histories.RoleReport, s sighting) bool {
	if election.Dated {
		return election.At.Earliest <= s.Return
	}
	return election.At.Latest-maxNoticeDelay <= s.Return
}

// earliestElection returns the earliest time at which a node may have won the term that its present answer shows. That
// is when the request of its previous answer was sent, or 0 if it has not answered before.
func (n *tracedNode) earliestElection() (earliest int64) {
	for _, op := range [...]*histories.Operation{n.lastFollowing, n.lastLeading} {
		if op != nil {
			earliest = max(earliest, op.Call)
		}
	}
	return earliest
}

// elect adds the election that an answer shows. earliest is the earliest time at which it may have happened, and
// isAssumed says that it rests on the assumption answer-order.
func (t *termTracer) elect(n *tracedNode, s sighting, earliest int64, isAssumed bool) {
	if n != t.leader { // if n still has the role from an old term, it gave that up before this operation
		t.resign(n, s)
	}
	// The election is certain only by the time of the answer, so the event stands just before that.
	position := s.Completed - 1
	at := s.Return
	if t.leader == nil {
		// The first leader has no rival, so its term includes the whole operation, and may have begun at any time.
		position = s.Invoked
		at = s.Call
		t.firstEpoch, _ = s.Epoch.Get()
	}
	if t.leader == nil || s.Call == histories.UnknownTime {
		earliest = histories.UnknownTime
	}
	// The time of the event is on the clock of the operation, so the error of clocks does not apply.
	e := histories.NoticedLate(histories.Leads(n.name, s.Epoch, earliest), int64(t.h.ClockError))
	e.Extra = append(e.Extra, histories.Field{Name: assumedFlag, Value: histories.Bool(isAssumed)})
	if n.isStandIn {
		e.Extra = append(e.Extra, histories.Field{Name: standInFlag, Value: histories.Bool(true)})
	}
	t.events = append(t.events, t.event(e, position, at))
	t.beginTerm(n, s.Operation, s.Epoch, position)
}

// electBeforeHistory adds an election of n at the very start of the history. It is for a node that answers with a lower
// epoch than the first election so far had, and so must have led before that election.
func (t *termTracer) electBeforeHistory(n *tracedNode, s sighting) {
	first := t.event(histories.Leads(n.name, s.Epoch, histories.UnknownTime), 0, t.h.Operations[0].Call)
	t.events = slices.Insert(t.events, 0, first)
	t.firstEpoch, _ = s.Epoch.Get()
	n.termBegan = 0
}

// beginTerm makes a node the leader from a position on. shownBy is the answer that showed its election.
func (t *termTracer) beginTerm(n *tracedNode, shownBy *histories.Operation, epoch histories.Version, position int32) {
	if t.leader != nil {
		t.leader.replacedAt = shownBy.Completed
	}
	if number, hasEpoch := epoch.Get(); hasEpoch {
		t.highestEpoch = max(t.highestEpoch, number)
	}
	t.starts = append(t.starts, tracedTerm{epoch, position, shownBy.Return})
	t.leader = n
	t.electedBy = shownBy
	t.isOnlyRecorded = false
	t.lacksEpoch = false
	n.termBegan = position
	n.replacedAt = histories.Open
	n.isDeposed = false
	if write := cmp.Or(n.finding.has, n.finding.lacks); write != nil && write.Completed <= position {
		n.finding = readFinding{} // it says nothing about the new term
	}
	n.mayLeadAgain = false
}

// resign notes that n no longer had the leader's role when the request of s was sent. If n had the role until then, it
// adds the event "resigns" just before that request.
func (t *termTracer) resign(n *tracedNode, s sighting) {
	if n.hasRole {
		e := histories.NoticedLate(histories.Resigns(n.name, n.lastLeading.Return), int64(t.h.ClockError))
		t.events = append(t.events, t.event(e, s.Invoked-1, s.Call))
		n.resignedBy = s.Operation
	}
	n.hasRole = false
}

// claim adds the event that a node had the role when it answered an operation. If the node did not have the role so far,
// a second event says that it had it from the request on, unless an answer as follower overlaps the operation.
func (t *termTracer) claim(n *tracedNode, s sighting) {
	e := histories.Claims(n.name, histories.UnknownTime)
	if !n.hasRole && (n.lastFollowing == nil || n.lastFollowing.Precedes(s.Operation)) {
		t.events = append(t.events, t.event(e, s.Invoked, s.Call))
	}
	t.events = append(t.events, t.event(e, s.Completed, s.Return))
}

// event returns e with a position, a time and the key of the leadership.
func (t *termTracer) event(e histories.Event, position int32, at int64) histories.Event {
	e.Index = int(position)
	e.Time = at
	e.Key = t.key
	return e
}
