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

// assumedFlag is the field of an inferred election which says that it rests on answer-order.
const assumedFlag = "assumed"

// WithInferredTerms returns a fork of a history that also has the events which the roles on its answers
// imply. These share their positions with other events, so that none is renumbered. It returns h itself
// if that has been done already. The other parameters are as for NewTimeline.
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
		delete(byKey, key)
	}
	if len(events) > 0 && len(terms) == 0 && len(h.Groups()) == 0 {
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

type tracedNode struct {
	name string
	// pending has its own answers from the present one on. The first ledAhead of them are as leader.
	pending  []sightingRef
	ledAhead int
	// These are its last answers as leader and as follower, and the one that showed its last resignation. Each may be nil.
	lastLeading, lastFollowing, resignedBy *histories.Operation
	// These are the positions of its last election, or -1, and of the next election of another node.
	termBegan, replacedAt int32
	hasRole               bool
	// recordedResignation is the position of its last event "resigns", or 0.
	recordedResignation int32
	// wasNamed is set if only other nodes have told of its last election so far.
	wasNamed bool
	// Since it was replaced, it has shown that it is deposed, or has taken a write by a right that nothing shows.
	isDeposed, mayLeadAgain bool
	// finding is the result of the last look ahead.
	finding readFinding
}

// readFinding is what the answers of a node up to a position show about the writes that other nodes took.
type readFinding struct {
	until int32
	// has is a write of a rival that the node returned, and lacks shows one that it missed. At most one is set.
	has, lacks *histories.Operation
}

func (t *termTracer) node(name string) *tracedNode {
	if t.nodes[name] == nil {
		t.nodes[name] = &tracedNode{name: name, termBegan: -1, replacedAt: histories.Open}
	}
	return t.nodes[name]
}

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
		case ref.leads && t.isExplainedByReport(n, s):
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

func (t *termTracer) heardOfLeader(n *tracedNode, s sighting) {
	if epoch, hasEpoch := s.Epoch.Get(); hasEpoch && epoch > t.highestEpoch {
		t.elect(n, s, n.earliestElection(), false)
		n.wasNamed = true
	}
}

func (t *termTracer) sawLeader(n *tracedNode, s sighting) {
	switch epoch, hasEpoch := s.Epoch.Get(); {
	case n == t.leader && n.hasRole && t.isOnlyRecorded:
		t.isOnlyRecorded = false
		if hasEpoch {
			t.highestEpoch = max(t.highestEpoch, epoch)
		}
	case t.leader == nil, hasEpoch && t.highestEpoch >= 0 && epoch > t.highestEpoch:
		t.elect(n, s, n.earliestElection(), false)
	case hasEpoch && epoch < t.highestEpoch:
		if n.termBegan < 0 && epoch < t.firstEpoch { // it led before the history began
			first := t.event(histories.Leads(n.name, s.Epoch, histories.UnknownTime), 0, t.h.Operations[0].Call)
			t.events = slices.Insert(t.events, 0, first)
			t.firstEpoch = epoch
			n.termBegan = 0
		}
		t.claim(n, s)
	case n == t.leader && (n.hasRole || n.wasNamed):
	default:
		if hasEpoch && epoch == t.highestEpoch {
			s.Epoch = histories.Version{} // two leaders cannot share it, so it counts something else
		}
		t.electOrClaim(n, s)
	}
	n.hasRole = true
	n.wasNamed = false
	n.lastLeading = s.Operation
}

// electOrClaim handles an answer as leader that no epoch explains, from a node that is not the acting leader.
// If it adds no event, the later stages leave the operation open.
func (t *termTracer) electOrClaim(n *tracedNode, s sighting) {
	successor := t.leader
	wasSentBeforeResigning := n.resignedBy != nil && s.Invoked < n.resignedBy.Completed
	wasSentDuringTerm := n.termBegan >= 0 && (s.Invoked < t.electedBy.Completed || wasSentBeforeResigning)
	tookWrite := t.tookWrite(s)
	isNew := n.lastLeading == nil && n.lastFollowing == nil
	switch {
	case wasSentDuringTerm, isNew && !tookWrite && t.lookAhead(n).lacks != nil: // the latter may have led before the history began
		t.claim(n, s)
	case n.termBegan < 0 || n == successor:
		t.elect(n, s, n.earliestElection(), false)
	case t.lookAhead(n).lacks != nil && (n.hasRole || successor.leadsNext()):
		t.claim(n, s)
		n.isDeposed = true
	case !n.hasRole || t.hasReturned(n, s):
		t.elect(n, s, max(n.earliestElection(), t.electedBy.Return+1), n.hasRole)
	case tookWrite && t.bothGoOnApart(n, successor):
		t.claim(n, s)
		n.isDeposed = true
	case tookWrite:
		n.mayLeadAgain = true
	case !n.mayLeadAgain:
		t.claim(n, s)
	}
}

// bothGoOnApart reports whether the successor of an old leader goes on as leader too, without following it.
func (t *termTracer) bothGoOnApart(old, successor *tracedNode) bool {
	return successor.leadsNext() && (old.isDeposed || t.lookAhead(successor).lacks != nil)
}

// hasReturned reports whether an old leader that never answered as follower seems to be elected again. Each
// row continues "write 1 at a; write 2 at b", and all answers are as leader unless it says otherwise:
//
//	b follows; a answers        b has stepped down
//	read 2 at a                 a has caught up
//	write 3 at a; read 3 at b   b has followed a
//	write 3 at a; b follows     b steps down, and a outlasts it
func (t *termTracer) hasReturned(n *tracedNode, s sighting) bool {
	successor := t.leader
	own := t.lookAhead(n)
	tookWrite := t.tookWrite(s)
	switch {
	case !successor.hasRole:
		return true
	case own.has != nil && own.has.Invoked < s.Completed:
		return tookWrite || !successor.leadsNext() || successor.pending[0].position > own.until
	case !tookWrite:
		return false
	}
	seen := t.lookAhead(successor).has
	successorHasFollowed := seen != nil && seen.Completed <= n.leadsUntil()
	outlastsSuccessor := n.leadsUntil() > successor.leadsUntil() && !n.isDeposed
	successorStepsDown := successor.ledAhead < len(successor.pending) // leadsUntil has advanced ledAhead
	return successorHasFollowed || (outlastsSuccessor && successorStepsDown)
}

func (t *termTracer) tookWrite(s sighting) bool { return t.roles.Writes(s.Operation) && !s.Declined }

// earliestElection returns the time from which a node may have had the term that it shows now.
func (n *tracedNode) earliestElection() (earliest int64) {
	for _, op := range [...]*histories.Operation{n.lastFollowing, n.lastLeading} {
		if op != nil {
			earliest = max(earliest, op.Call)
		}
	}
	return earliest
}

func (n *tracedNode) leadsNext() bool { return len(n.pending) > 0 && n.pending[0].leads }

// leadsUntil returns the position up to which a node goes on answering as leader, or -1. It updates ledAhead.
func (n *tracedNode) leadsUntil() int32 {
	for n.ledAhead < len(n.pending) && n.pending[n.ledAhead].leads {
		n.ledAhead++
	}
	if n.ledAhead == 0 {
		return -1
	}
	return n.pending[n.ledAhead-1].position
}

// lookAhead returns the first finding in a node's next answers as leader. It remembers the result, so that
// no answer is examined twice.
func (t *termTracer) lookAhead(n *tracedNode) readFinding {
	if n.leadsNext() && n.pending[0].position <= n.finding.until {
		return n.finding
	}
	n.finding = readFinding{}
	for _, s := range n.pending {
		if !s.leads || cmp.Or(n.finding.has, n.finding.lacks) != nil {
			break
		}
		n.finding = t.examine(n, &t.h.Operations[s.operation])
	}
	return n.finding
}

func (t *termTracer) examine(n *tracedNode, op *histories.Operation) readFinding {
	finding := readFinding{until: op.Completed}
	if !t.roles.Reads(op) {
		return finding
	}
	if missed := t.evidence().firstMissedElsewhere(op); missed != nil && missed.Precedes(op) && missed.Completed > n.termBegan {
		finding.lacks = missed
		return finding
	}
	for read := range written.Accesses(t.h, op) {
		write := t.evidence().history.values.Source(op, read)
		if write == nil || write.Node == op.Node || write.Outcome != histories.Happened {
			continue
		}
		// During the node's own term, a follower may have forwarded the write to it.
		mayBeForwarded := write.Completed < n.replacedAt && t.h.RoleAnswerOf(write).Role == histories.FollowerRole
		if write.Completed > n.termBegan && !mayBeForwarded {
			finding.has = write
		}
	}
	return finding
}

func (t *termTracer) elect(n *tracedNode, s sighting, earliest int64, isAssumed bool) {
	if n != t.leader { // it did not serve this operation in its old term
		t.resign(n, s)
	}
	position := s.Completed - 1
	at := s.Return
	if t.leader == nil {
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

// beginTerm makes a node the leader from a position on. shownBy is the answer that showed its election.
func (t *termTracer) beginTerm(n *tracedNode, shownBy *histories.Operation, epoch histories.Version, position int32) {
	if t.leader != nil {
		t.leader.replacedAt = shownBy.Completed
	}
	if number, hasEpoch := epoch.Get(); hasEpoch {
		t.highestEpoch = number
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
