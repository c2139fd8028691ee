package verify

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Excuse says why a read that lacks an acknowledged write does not show a loss.
type Excuse struct {
	// Write is the first write that Read lacks. The read says nothing about later ones, since nodes apply writes in order.
	Read, Write int32
	// Cites depends on the reason.
	Cites  int32
	Reason Reason
	// WasForwarded is set if the write depended on the recorded leader until it was replicated, and not on the node that
	// acknowledged it. The node on which it depended is its holder.
	WasForwarded bool
}

// Reason is the kind of an excuse. Each has one method of miss, with an example.
type Reason uint8

// The reasons.
const (
	NoReason           Reason = iota
	IsOnRecord                // cites nothing
	HolderWasHealthy          // cites nothing
	ReaderWasDeposed          // cites nothing
	ReaderHadFault            // cites an index into History.FaultSpans
	IsShownByRead             // cites that read
	NextVersionFollows        // cites the write with that version
)

// excuseJudge has what all excuses of a history are compared with.
type excuseJudge struct {
	replay              *Replay
	h                   *histories.History
	faults              []histories.FaultSpan
	termsOf             [][]histories.Term // by key
	hasTerms            bool
	final               int32
	finalReadsOf        map[int32][]int32 // by key
	isLogged            func() func(*histories.Operation) bool
	store               histories.StoreHas
	areWritesLeaderOnly bool
	// acks has the acknowledged writes in order of invocation, and lastAck the last one of each node.
	acks, lastAck []int32
	// writesAlternate is set if a node acknowledged writes both before and after another node did.
	writesAlternate bool
	// reconnected caches the results of reconnectedAt, by the start of the partition.
	reconnected map[int32]int32
}

func newExcuseJudge(r *Replay, h *histories.History, log *histories.Log) *excuseJudge {
	j := &excuseJudge{replay: r, h: h, faults: h.FaultSpans(), store: h.StoreHas(), lastAck: slices.Repeat([]int32{none}, len(h.Nodes))}
	j.isLogged = sync.OnceValue(func() func(*histories.Operation) bool {
		if log == nil {
			return func(*histories.Operation) bool { return false }
		}
		return loggedWrites(h, log)
	})
	j.areWritesLeaderOnly = h.LeaderOnly().Writes
	j.reconnected = map[int32]int32{}
	j.final = finalReadsBegin(h)
	j.finalReadsOf = map[int32][]int32{}
	for i := int32(len(h.Operations)) - 1; i >= 0 && h.Operations[i].Invoked > j.final; i-- {
		if op := &h.Operations[i]; op.F == histories.Read {
			j.finalReadsOf[op.Key] = append(j.finalReadsOf[op.Key], i)
		}
	}
	j.termsOf = termsOfKeys(h)
	j.hasTerms = slices.ContainsFunc(j.termsOf, func(terms []histories.Term) bool { return len(terms) > 0 })
	for i := int32(0); !j.hasTerms && int(i) < len(h.Operations); i++ {
		if op := &h.Operations[i]; op.F != histories.Read && op.Outcome == histories.Happened {
			j.writesAlternate = j.writesAlternate || (j.lastAck[op.Node] != none && j.lastAck[op.Node] != j.acks[len(j.acks)-1])
			j.lastAck[op.Node] = i
			j.acks = append(j.acks, i)
		}
	}
	return j
}

// miss is a read that lacks a write, with the names of the reader and of the holder. In the examples, n1 is the holder
// and n2 the reader, and the history begins with "write 1 at n1; write 2 at n1".
type miss struct {
	*excuseJudge
	Excuse
	read, write    *histories.Operation
	reader, holder string
	terms          []histories.Term
}

// accepts reports whether an excuse clears its read. lacked is the first acknowledgement of a write that the read lacks.
func (j *excuseJudge) accepts(e Excuse, lacked completion) bool {
	if !j.isPlaced(e.Write) {
		return false
	}
	m := miss{excuseJudge: j, Excuse: e, read: &j.h.Operations[e.Read], write: &j.h.Operations[e.Write]}
	isLacked := m.write.F != histories.Read && m.write.Key == m.read.Key && j.replay.stateOf[e.Write] > j.replay.stateOf[e.Read]
	if !isLacked || !m.write.Precedes(m.read) || lacked.position < m.write.Invoked {
		return false
	}
	m.terms = j.termsOf[m.read.Key]
	m.reader = j.h.Nodes[m.read.Node]
	m.holder = j.h.Nodes[m.write.Node]
	if e.WasForwarded {
		m.holder = m.leaderAt(m.write.Invoked)
	}
	if !m.hasPossibleHolder() || m.isLackedByAllFinalReads() {
		return false
	}
	switch e.Reason {
	case IsOnRecord:
		return m.isOnRecord()
	case HolderWasHealthy:
		return m.holderWasHealthy()
	case ReaderWasDeposed:
		return m.readerWasDeposed()
	case ReaderHadFault:
		return m.readerHadFault()
	case IsShownByRead:
		return m.isShownByRead()
	case NextVersionFollows:
		return m.nextVersionFollows()
	case NoReason:
	}
	return false
}

func (j *excuseJudge) isPlaced(op int32) bool {
	return op >= 0 && int(op) < len(j.h.Operations) && j.replay.stateOf[op] != none
}

// isLackedByAllFinalReads reports whether the read is final, and no final read has the write or a state that may
// contain it. That proves a loss. Only a store behind the nodes can still have the write.
func (m *miss) isLackedByAllFinalReads() bool {
	if m.read.Invoked < m.final || m.write.Completed > m.final || m.replay.objects.AreCaches || slices.Contains(m.store.Keys, m.h.Keys[m.read.Key]) {
		return false
	}
	r := m.replay
	for _, i := range m.finalReadsOf[m.read.Key] {
		if r.stateOf[i] < r.stateOf[m.Write] {
			continue
		}
		if r.contains(i, m.Write) || m.h.Operations[r.states[r.stateOf[i]].write].Invoked < m.final {
			return false
		}
	}
	return true
}

// isOnRecord accepts a read if the system's own log or the event "store-has" lists each write that it lacks.
func (m *miss) isOnRecord() bool {
	key := m.h.Keys[m.read.Key]
	isInStore := slices.Contains(m.store.Keys, key)
	for write := range m.lackedWrites {
		isExcepted := slices.Contains(m.store.Except, histories.Pair{Key: key, Value: m.h.Data.Unpack(valueLeftBy(write))})
		if isExcepted || (!isInStore && !m.isLogged()(write)) {
			return false
		}
	}
	return true
}

// holderWasHealthy accepts "read 1 at n2", if nothing had happened to n1 by then. The leader itself may lack the write
// only briefly.
func (m *miss) holderWasHealthy() bool {
	if m.wasReplaced(m.write.Invoked, m.read.Invoked) || m.firstThreat() != histories.Open || m.writesHaveMoved() || m.holderFellSilent() {
		return false
	}
	return !m.readerLeads() || m.leaderAppliesLate()
}

// leaderAppliesLate reports whether the reader lacks only writes that it has committed itself in its present term, and
// not for long.
func (m *miss) leaderAppliesLate() bool {
	termOfWrite := len(m.termsBefore(m.write.Invoked))
	if m.leaderAt(m.write.Invoked) != m.holder {
		termOfWrite++
	}
	if m.reader != m.holder || m.termsBegunBy(m.read) > termOfWrite || timeBetween(m.write, m.read) >= longLag {
		return false
	}
	for write := range m.lackedWrites {
		other := *m
		other.write = write
		other.WasForwarded = m.leaderAt(write.Invoked) != ""
		if write.Node != m.read.Node && !other.hasPossibleHolder() {
			return false
		}
	}
	return true
}

// lackedWrites yields all writes that were acknowledged before the read, and that it lacks.
func (m *miss) lackedWrites(yield func(*histories.Operation) bool) {
	for _, s := range m.replay.states[m.replay.stateOf[m.Read]+1:] {
		if s.write == none || m.h.Operations[s.write].Invoked > m.read.Invoked {
			return
		}
		if write := &m.h.Operations[s.write]; write.Precedes(m.read) && !yield(write) {
			return
		}
	}
}

// readerWasDeposed accepts an old leader that lacks a write which another node acknowledged. The takeover was then
// recorded late: "n2 leads; write 2 at n3; n1 leads; read 1 at n2".
func (m *miss) readerWasDeposed() bool {
	isReplacedLater := slices.ContainsFunc(m.terms[len(m.termsBefore(m.write.Invoked)):], func(t histories.Term) bool { return t.Node != m.reader })
	wasKilled := m.firstFault(m.reader, m.write.Invoked, m.read.Completed, kills) != histories.Open
	return m.WasForwarded && m.reader == m.holder && m.write.Node != m.read.Node && isReplacedLater && !wasKilled
}

// readerHadFault accepts a follower that could not receive the write: "n2 is cut off; read 1 at n2".
func (m *miss) readerHadFault() bool {
	if m.Cites < 0 || int(m.Cites) >= len(m.faults) || m.holder == "" || m.readerLeads() {
		return false
	}
	f := &m.faults[m.Cites]
	return slices.Contains(f.Targets, m.reader) && !slices.Contains(f.Targets, m.holder) && f.Start < m.read.Completed && f.Stop > m.write.Invoked
}

// isShownByRead accepts "read 1 at n2; read 2 at n2", and a read of the 2 at any node that the loss of n1 cannot affect.
func (m *miss) isShownByRead() bool {
	if !m.isPlaced(m.Cites) || m.h.Operations[m.Cites].F != histories.Read || !m.isInStateOf(m.Cites) {
		return false
	}
	witness := &m.h.Operations[m.Cites]
	node := m.h.Nodes[witness.Node]
	isLater := witness.Completed > m.read.Invoked
	switch {
	case m.mayShowDeposedCopy(witness, m.write, m.read):
		return false
	case witness.Node == m.read.Node && isLater:
		return !m.readerLeads() || !m.replay.mayBeOfLaterWrite(m.Cites)
	case m.readerLeads(): // a follower will adopt the reader's state
		return m.isAtLeader(witness) && m.termsBegunBy(witness) > m.termsBegunBy(m.read)
	case node != m.holder:
		return true
	case isLater:
		return m.isAtLeader(witness) || !m.wasReplaced(m.write.Invoked, witness.Invoked)
	}
	strikesLater := func(f *histories.FaultSpan) bool { return f.Start > witness.Invoked && (kills(f) || cuts(f)) }
	isUndisturbed := m.firstFault(m.holder, witness.Invoked, m.read.Completed, strikesLater) == histories.Open
	from := m.write.Invoked
	if m.isAtLeader(witness) { // perhaps again
		from = witness.Invoked
	}
	return isUndisturbed && !m.wasReplaced(from, m.read.Invoked) && !m.writesHaveMoved()
}

// isInStateOf reports whether a read shows that its node had the write. A later write of the same holder counts too,
// since nodes apply writes in order.
func (m *miss) isInStateOf(read int32) bool {
	r := m.replay
	if r.contains(read, m.Write) {
		return true
	}
	if r.objects.AreSets || m.h.Operations[read].Key != m.read.Key || r.stateOf[read] < r.stateOf[m.Write] {
		return false
	}
	later := &m.h.Operations[r.states[r.stateOf[read]].write]
	if later.Invoked > m.read.Completed {
		return false
	}
	if later.Outcome != histories.Happened {
		return later.Node == m.write.Node
	}
	wasKilled := m.firstFault(m.holder, m.write.Completed, later.Invoked, func(f *histories.FaultSpan) bool { return kills(f) && f.Start > m.write.Invoked })
	if m.h.Nodes[later.Node] == m.holder {
		return wasKilled == histories.Open
	}
	return wasKilled == histories.Open && !m.wasReplaced(m.write.Invoked, later.Invoked) && (m.hasTerms || m.writesAlternate)
}

// nextVersionFollows accepts "write 2 with version 7; read 1 at n2; write 3 at n2 with version 8". Without the 2, the 3
// would have got version 7, unless a write of unknown outcome had taken that.
func (m *miss) nextVersionFollows() bool {
	if !m.isPlaced(m.Cites) || m.readerWentOnAsLeader() {
		return false
	}
	next := &m.h.Operations[m.Cites]
	isDeposedHolder := m.holder != "" && m.h.Nodes[next.Node] == m.holder && m.holder != m.leaderAt(next.Invoked) && m.wasReplaced(m.write.Invoked, next.Invoked)
	isBeforeRisk := next.Invoked < m.read.Invoked && next.Node == m.write.Node && len(m.termsBefore(next.Completed)) == len(m.termsBefore(m.write.Completed))
	isBeforeLeadersRead := next.Invoked < m.read.Invoked && m.readerLeads()
	isWrite := next.F != histories.Read && next.Outcome == histories.Happened && next.Key == m.write.Key
	if !isWrite || isDeposedHolder || isBeforeLeadersRead || (isBeforeRisk && m.hasTerms) || m.write.Version == histories.UnknownVersion || next.Version <= m.write.Version {
		return false
	}
	// Count the versions in between that no acknowledged write has, and the writes that may have them.
	unused := next.Version - m.write.Version - 1
	var unknown, unknownElsewhere int64
	ops := m.h.Operations
	for i := max(0, int(m.Write)-maxConcurrency); i < len(ops) && ops[i].Invoked < next.Completed; i++ {
		switch op := &ops[i]; {
		case op.F == histories.Read:
		case op.Key == next.Key && op.Version == m.write.Version && op.Node != m.write.Node: // the version was given again
			return false
		case op.Outcome == histories.Happened && op.Key == next.Key && m.write.Version < op.Version && op.Version < next.Version:
			unused--
		case op.Outcome == histories.Unknown && op.Key == next.Key && op.Invoked > m.write.Invoked && m.h.Nodes[op.Node] != m.holder:
			unknownElsewhere++
		case op.Outcome != histories.Failed: // the keys may share one counter
			unknown++
		}
	}
	return unknownElsewhere <= max(unused, 0) && unused <= unknown+unknownElsewhere
}

// maxConcurrency is how many operations before a write may have taken effect after it.
const maxConcurrency = 100
