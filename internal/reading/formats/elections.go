package formats

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// A node that answers as leader after its successor did may be deposed, or elected again. An epoch decides that.
// Without one, its reads do:
//
//	write 1 at a; write 2 at b; read 1 at a    a has missed b's write, so it only claims to lead
//	write 1 at a; write 2 at b; read 2 at a    a has caught up, so it leads again
//	write 1 at a; write 2 at b; write 3 at a   nothing shows which it is
//
// In the last case b's next answers may tell. If they do not, there is no event, and the checks leave the write open.

// electionTracer turns the sightings of the cluster, or of one key, into events.
type electionTracer struct {
	h      *histories.History
	writes *writeIndex
	key    histories.Value
	nodes  map[int16]*tracedNode

	leader *tracedNode // the newest, or nil
	// electedBy is the operation that showed its election.
	electedBy *histories.Operation
	// These are the first and the highest epoch of an election, or -1.
	firstEpoch, highestEpoch int64
	insertions               []insertion
}

type tracedNode struct {
	name string
	// pending are its sightings from the present one on.
	pending []roleSighting
	// lastLeading and lastFollowing are the last operations that it answered in these states. They may be nil.
	lastLeading, lastFollowing *histories.Operation
	// resignedBy is the operation that showed the end of its last term, or nil.
	resignedBy *histories.Operation
	hasRole    bool
	// mayLeadAgain is set if it has taken a write since it was replaced, and nothing shows by what right.
	mayLeadAgain bool
	// termBegan is the position of its last election, or -1.
	termBegan int32
	// nextFinding is the result of the last look ahead, which holds up to the position findingUntil.
	nextFinding  readFinding
	findingUntil int32
}

// traceElections returns the events for some sightings, which are in order.
func traceElections(h *histories.History, writes *writeIndex, key histories.Value, sightings []roleSighting) []insertion {
	t := electionTracer{h: h, writes: writes, key: key, nodes: map[int16]*tracedNode{}, firstEpoch: -1, highestEpoch: -1}
	for _, s := range sightings {
		if t.nodes[s.Node] == nil {
			t.nodes[s.Node] = &tracedNode{name: h.Nodes[s.Node], termBegan: -1, findingUntil: -1}
		}
		t.nodes[s.Node].pending = append(t.nodes[s.Node].pending, s)
	}
	for _, s := range sightings {
		n := t.nodes[s.Node]
		if s.state == leading {
			t.sawLeader(n, s)
		} else {
			t.sawFollower(n, s)
		}
		n.pending = n.pending[1:]
	}
	return t.insertions
}

func (t *electionTracer) sawFollower(n *tracedNode, s roleSighting) {
	if n.hasRole {
		t.insertEvent(t.withoutClockError(histories.Resigns(n.name, n.lastLeading.Return)), s.Invoked, false)
		n.resignedBy = s.Operation
	}
	n.hasRole = false
	n.lastFollowing = s.Operation
}

func (t *electionTracer) sawLeader(n *tracedNode, s roleSighting) {
	epoch, hasEpoch := s.epoch.Get()
	switch {
	case t.leader == nil:
		t.addElection(n, s, histories.UnknownTime, s.Invoked)
	case hasEpoch && t.highestEpoch >= 0 && epoch > t.highestEpoch:
		t.addElection(n, s, n.earliestElection(), s.Completed)
	case hasEpoch && epoch < t.highestEpoch:
		t.addEarlierTerm(n, s)
		t.addClaim(n, s)
	case n == t.leader && n.hasRole:
	default:
		t.electOrClaim(n, s)
	}
	n.hasRole = true
	n.lastLeading = s.Operation
}

// electOrClaim handles an answer as leader that no epoch explains, from a node that is not the acting leader.
func (t *electionTracer) electOrClaim(n *tracedNode, s roleSighting) {
	if epoch, hasEpoch := s.epoch.Get(); hasEpoch && epoch == t.highestEpoch {
		s.epoch = histories.Version{} // two leaders cannot share it, so it counts something else
	}
	wasSentDuringTerm := n.termBegan >= 0 && (s.Invoked < t.leader.termBegan || (n.resignedBy != nil && s.Invoked < n.resignedBy.Completed))
	tookWrite := isWrite(t.h, s.Operation)
	isNew := n.lastLeading == nil && n.lastFollowing == nil
	switch finding := t.lookAhead(n); {
	case wasSentDuringTerm:
		t.addClaim(n, s)
	case isNew && finding == missedWrite && !tookWrite:
		t.addClaim(n, s) // it may have led before the log began
	case n.termBegan < 0 || n == t.leader:
		t.addElection(n, s, n.earliestElection(), s.Completed)
	case finding == missedWrite && (n.hasRole || t.leader.leadsNext()):
		t.addClaim(n, s)
	case !n.hasRole || !t.leader.hasRole || t.showsReturn(n, finding, tookWrite):
		t.addElection(n, s, max(n.earliestElection(), t.electedBy.Return+1), s.Completed)
	case tookWrite:
		n.mayLeadAgain = true
	case !n.mayLeadAgain:
		t.addClaim(n, s)
	}
}

// showsReturn reports whether the next answers show that an old leader has the lead again, although neither it nor its
// successor has answered as follower so far. finding is what its own reads show.
func (t *electionTracer) showsReturn(n *tracedNode, finding readFinding, tookWrite bool) bool {
	successor := t.leader
	switch {
	case finding == caughtUp:
		return tookWrite || successor.nextPosition() > n.findingUntil
	case !tookWrite || len(successor.pending) == 0:
		return false
	}
	// The successor steps down, or it sees or misses the write.
	return !successor.leadsNext() || t.lookAhead(successor) != noFinding
}

// earliestElection returns the time from which a node may have had the term that it shows now.
func (n *tracedNode) earliestElection() (earliest int64) {
	if n.lastFollowing != nil {
		earliest = n.lastFollowing.Call
	}
	if n.lastLeading != nil {
		earliest = max(earliest, n.lastLeading.Call)
	}
	return earliest
}

func (n *tracedNode) leadsNext() bool { return len(n.pending) > 0 && n.pending[0].state == leading }

// nextPosition returns the position of a node's next answer as leader, or histories.Open if it first follows.
func (n *tracedNode) nextPosition() int32 {
	if !n.leadsNext() {
		return histories.Open
	}
	return n.pending[0].position()
}

// lookAhead returns the first finding in a node's answers as leader, from the present one on. It remembers the
// result, so that no answer is examined twice.
func (t *electionTracer) lookAhead(n *tracedNode) readFinding {
	if n.pending[0].position() <= n.findingUntil {
		return n.nextFinding
	}
	n.nextFinding = noFinding
	for _, s := range n.pending {
		if s.state != leading || n.nextFinding != noFinding {
			break
		}
		n.findingUntil = s.position()
		n.nextFinding = t.writes.examineRead(s.Operation, n.termBegan)
	}
	return n.nextFinding
}

func (t *electionTracer) addElection(n *tracedNode, s roleSighting, earliest int64, position int32) {
	if s.Call == histories.UnknownTime {
		earliest = histories.UnknownTime
	}
	if n.hasRole && n != t.leader { // it did not serve this operation in its old term
		t.insertEvent(t.withoutClockError(histories.Resigns(n.name, n.lastLeading.Return)), s.Invoked, false)
	}
	t.insertEvent(t.withoutClockError(histories.Leads(n.name, s.epoch, earliest)), position, false)
	if epoch, hasEpoch := s.epoch.Get(); hasEpoch {
		t.highestEpoch = epoch
		if t.leader == nil {
			t.firstEpoch = epoch
		}
	}
	t.leader = n
	t.electedBy = s.Operation
	n.termBegan = position
	n.mayLeadAgain = false
}

// addEarlierTerm puts a term before all others, for a node whose epoch shows that it led before the log began.
func (t *electionTracer) addEarlierTerm(n *tracedNode, s roleSighting) {
	if epoch, _ := s.epoch.Get(); n.termBegan < 0 && epoch < t.firstEpoch {
		first := insertion{event: histories.Leads(n.name, s.epoch, histories.UnknownTime)}
		first.event.Key = t.key
		t.insertions = slices.Insert(t.insertions, 0, first)
		t.firstEpoch = epoch
		n.termBegan = 0
	}
}

// addClaim says that a node had the role throughout an operation.
func (t *electionTracer) addClaim(n *tracedNode, s roleSighting) {
	e := histories.Claims(n.name, histories.UnknownTime)
	if !n.hasRole && (n.lastFollowing == nil || n.lastFollowing.Precedes(s.Operation)) {
		t.insertEvent(e, s.Invoked, false)
	}
	t.insertEvent(e, s.Completed, true)
}

// withoutClockError keeps the checks from allowing for the error of clocks in an event. They do so for the events of
// another recorder, but this one is on the clock of the operation beside it.
func (t *electionTracer) withoutClockError(e histories.Event) histories.Event {
	if t.h.ClockError > 0 {
		e.Extra = append(e.Extra, histories.Field{Name: lateField, Value: histories.Int(int64(t.h.ClockError))})
	}
	return e
}

func (t *electionTracer) insertEvent(e histories.Event, position int32, isAfter bool) {
	e.Key = t.key
	t.insertions = append(t.insertions, insertion{e, position, isAfter})
}

// A readFinding is what a read shows about the writes that other nodes took.
type readFinding uint8

const (
	noFinding readFinding = iota
	missedWrite
	caughtUp
)

// writeIndex has the writes of registers.
type writeIndex struct {
	// acknowledged has the acknowledged writes of each key, in the order of their completions.
	acknowledged map[int32][]*histories.Operation
	// byValue has the writes that may have happened, in the order of their calls.
	byValue map[keyedValue][]*histories.Operation
}

func indexWrites(h *histories.History) *writeIndex {
	index := &writeIndex{map[int32][]*histories.Operation{}, map[keyedValue][]*histories.Operation{}}
	for i := range h.Operations {
		op := &h.Operations[i]
		if (op.F != histories.Write && op.F != histories.CAS) || op.Outcome == histories.Failed {
			continue
		}
		value := keyedValue{op.Key, writtenBy(op)}
		index.byValue[value] = append(index.byValue[value], op)
		if op.Outcome == histories.Happened {
			index.acknowledged[op.Key] = append(index.acknowledged[op.Key], op)
		}
	}
	for _, writes := range index.acknowledged {
		slices.SortFunc(writes, func(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) })
	}
	return index
}

// examineRead compares a read with the writes that other nodes took after a position. This is an estimate that only places
// events. Whether the read was stale is decided by the checks.
func (index *writeIndex) examineRead(read *histories.Operation, since int32) readFinding {
	if read.F != histories.Read {
		return noFinding
	}
	isForeign := func(write *histories.Operation) bool {
		return write != nil && write.Node != read.Node && write.Completed > since
	}
	source := lastBefore(index.byValue[keyedValue{read.Key, read.Result}], read.Completed, func(op *histories.Operation) int32 { return op.Invoked })
	newest := lastBefore(index.acknowledged[read.Key], read.Invoked, func(op *histories.Operation) int32 { return op.Completed })
	switch {
	case isForeign(newest) && (source == nil || source.Precedes(newest)):
		return missedWrite
	case isForeign(source) && source.Outcome == histories.Happened:
		return caughtUp
	}
	return noFinding
}

// lastBefore returns the last of some sorted operations whose position is before a limit, or nil.
func lastBefore(sorted []*histories.Operation, limit int32, positionOf func(*histories.Operation) int32) *histories.Operation {
	n, _ := slices.BinarySearchFunc(sorted, limit, func(op *histories.Operation, limit int32) int { return cmp.Compare(positionOf(op), limit) })
	if n == 0 {
		return nil
	}
	return sorted[n-1]
}

func isWrite(h *histories.History, op *histories.Operation) bool {
	return makesNewVersion(h.Functions[op.F])
}
