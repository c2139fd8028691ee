package leaders

import (
	"cmp"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A history may have a role on each answer. This file infers the events about leaders from these:
//
//	a answers as leader      a leads
//	b answers as leader      b leads
//	a answers as leader      a claims, just after that answer
//	a answers as follower    a resigns, just before that request
//
// The third answer may also come from a new term of a. Epochs decide that. Without them a stays
// deposed, unless hasReturned finds a sign of a new election. Either is the assumption answer-order.
//
// If the history records some of these events itself, they are followed in their order among the answers,
// and only what they lack is added.
//
// This file walks through the answers and writes the events. role_decisions.go decides what an answer as
// leader means, and role_look_ahead.go finds the evidence for that in the answers that follow.

// assumedFlag is the field of an inferred election which says that it rests on answer-order.
const assumedFlag = "assumed"

// WithInferredTerms returns a fork of a history that also has the events which the roles on its answers
// imply. These share their positions with other events, so that none is renumbered. It returns h itself
// if that has inferred elections already. The other parameters are as for NewTimeline.
func WithInferredTerms(h *histories.History, roles *recorded.Roles, values func() *written.Index, valuesAreLeaders bool) *histories.History {
	if slices.ContainsFunc(h.Faults, isInferredElection) {
		return h
	}
	evidence := sync.OnceValue(func() *missFinder { return newMissFinder(&indexedHistory{h: h, roles: roles, values: values()}) })
	terms := h.Terms()
	scopes := ScopesOfTerms(h, terms, valuesAreLeaders)
	byKey, lacksRoles := collectSightings(h, roles, scopes)
	keys := append([]histories.Value{histories.Nil}, h.Keys...)
	reports := map[histories.Value][]histories.RoleReport{}
	for _, r := range h.RoleReports() {
		keys = append(keys, r.Key)
		reports[r.Key] = append(reports[r.Key], r)
	}
	if scopes.LedKeys() > 0 && len(reports[histories.Nil]) == 0 {
		delete(byKey, histories.Nil) // these answers are about keys too, and need not have one leader
	}
	var events []histories.Event
	for _, key := range keys {
		t := termTracer{h: h, roles: roles, evidence: evidence, key: key, nodes: map[string]*tracedNode{}, highestEpoch: -1, reports: reports[key]}
		events = append(events, t.trace(byKey[key])...)
		delete(byKey, key) // a key may be listed several times, and is traced once
	}
	namesNoLeaderOrMember := len(terms) == 0 && len(h.Groups()) == 0
	if len(events) > 0 && namesNoLeaderOrMember {
		// The list of members says that no answer can belong to a missing term, provided that each has a role.
		members := histories.Group{Nodes: slices.Sorted(slices.Values(h.Nodes[1:]))}.Event()
		members.Time = h.Operations[0].Call
		members.Extra = []histories.Field{{Name: lexicon.Polled, Value: histories.Bool(lacksRoles)}}
		events = append(events, members)
	}
	fork := h.Fork()
	fork.Faults = slices.Concat(h.Faults, events)
	slices.SortStableFunc(fork.Faults, func(a, b histories.Event) int { return cmp.Compare(a.Index, b.Index) })
	return fork
}

func isInferredElection(e histories.Event) bool {
	return slices.ContainsFunc(e.Extra, func(f histories.Field) bool { return f.Name == assumedFlag })
}

// termTracer turns the sightings of one leadership into events.
type termTracer struct {
	h        *histories.History
	roles    *recorded.Roles
	evidence func() *missFinder
	key      histories.Value
	nodes    map[string]*tracedNode
	// reports has the recorded events that are still ahead, and elections the ones that begin a term.
	reports, elections []histories.RoleReport

	// leader is the newest one, or nil, and electedBy is the operation that showed its election.
	leader    *tracedNode
	electedBy *histories.Operation
	// isOnlyRecorded is set if an event has recorded that election, and the leader has not answered as such since.
	isOnlyRecorded bool
	// These are the epoch of the first election, or 0, and the highest one, or -1.
	firstEpoch, highestEpoch int64
	events                   []histories.Event
}

// tracedNode is what the answers so far have shown about one node.
type tracedNode struct {
	name string
	// hasRole is set while the node acts as leader, whether or not it is the newest one.
	hasRole bool
	// wasNamed is set if only other nodes have told of its last election so far.
	wasNamed bool
	// isDeposed is set if the node has gone on apart from its successor since it was replaced.
	isDeposed bool
	// mayLeadAgain is set if the node has taken a write since it was replaced, and nothing shows whether it was elected again.
	mayLeadAgain bool

	// termBegan is the position of its last election, or -1 if it has had none.
	termBegan int32
	// replacedAt is the position of the next election of another node, or histories.Open.
	replacedAt int32
	// recordedResignation is the position of its last event "resigns", or 0.
	recordedResignation int32
	// These are its last answers as leader and as follower, and the one that showed its last resignation. Each may be nil.
	lastLeading, lastFollowing, resignedBy *histories.Operation

	// pending has its own answers from the present one on.
	pending []sightingRef
	// ledAhead and finding keep what countLeadingAhead and lookAhead have found in pending.
	ledAhead int
	finding  readFinding
}

func (t *termTracer) node(name string) *tracedNode {
	if t.nodes[name] == nil {
		t.nodes[name] = &tracedNode{name: name, termBegan: -1, replacedAt: histories.Open}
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
	for _, ref := range sightings {
		for len(t.reports) > 0 && t.reports[0].At.Position < ref.position {
			t.followReport(t.reports[0])
			t.reports = t.reports[1:]
		}
		s := ref.resolve(t.h)
		if ref.isHearsay {
			t.heardOfLeader(t.node(s.Leader), s)
			continue
		}
		n := nodes[s.Node]
		switch {
		case ref.leads && t.isExplainedByReport(n, s): // the history has the event already
		case ref.leads:
			t.sawLeader(n, s)
		case n == t.leader && t.isOnlyRecorded: // a script may record a promotion before it takes effect
		default:
			t.resign(n, s)
			n.lastFollowing = s.Operation
		}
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
	next := t.elections[0]
	if next.Dated {
		return next.At.Earliest <= s.Return
	}
	return next.At.Latest-maxNoticeDelay <= s.Return
}

// earliestElection returns the time from which a node may have had the term that it shows now.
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
	if n != t.leader { // it did not serve this operation in its old term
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
	t.events = append(t.events, t.event(e, position, at))
	t.beginTerm(n, s.Operation, s.Epoch, position)
}

// electBeforeHistory adds the election of a node whose epoch is lower than that of the first election so far.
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
		t.highestEpoch = number // only a recorded election can lower it
	}
	t.leader = n
	t.electedBy = shownBy
	t.isOnlyRecorded = false
	n.termBegan = position
	n.replacedAt = histories.Open
	n.isDeposed = false
	if write := cmp.Or(n.finding.has, n.finding.lacks); write != nil && write.Completed <= position {
		n.finding = readFinding{} // it says nothing about the new term
	}
	n.mayLeadAgain = false
}

// resign says that a node no longer had its role when an operation was sent.
func (t *termTracer) resign(n *tracedNode, s sighting) {
	if n.hasRole {
		e := histories.NoticedLate(histories.Resigns(n.name, n.lastLeading.Return), int64(t.h.ClockError))
		t.events = append(t.events, t.event(e, s.Invoked-1, s.Call))
		n.resignedBy = s.Operation
	}
	n.hasRole = false
}

// claim says that a node had the role throughout an operation.
func (t *termTracer) claim(n *tracedNode, s sighting) {
	e := histories.Claims(n.name, histories.UnknownTime)
	if !n.hasRole && (n.lastFollowing == nil || n.lastFollowing.Precedes(s.Operation)) {
		t.events = append(t.events, t.event(e, s.Invoked, s.Call))
	}
	t.events = append(t.events, t.event(e, s.Completed, s.Return))
}

func (t *termTracer) event(e histories.Event, position int32, at int64) histories.Event {
	e.Index = int(position)
	e.Time = at
	e.Key = t.key
	return e
}
