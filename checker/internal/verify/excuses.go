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
	// The next three are set only in a history without terms. See acknowledgedWrites.
	acks, lastAck   []int32
	writesAlternate bool
	// reconnected caches the results of reconnectedAt, by the start of the partition.
	reconnected map[int32]int32
}

func newExcuseJudge(r *Replay, h *histories.History, log *histories.Log) *excuseJudge {
	j := &excuseJudge{
		replay:              r,
		h:                   h,
		faults:              h.FaultSpans(),
		termsOf:             termsOfKeys(h),
		final:               finalReadsBegin(h),
		store:               h.StoreHas(),
		areWritesLeaderOnly: h.LeaderOnly().Writes,
		reconnected:         map[int32]int32{},
	}
	j.finalReadsOf = readsByKeyAfter(h, j.final)
	j.isLogged = sync.OnceValue(func() func(*histories.Operation) bool {
		if log == nil {
			return func(*histories.Operation) bool { return false }
		}
		return loggedWrites(h, log)
	})
	j.hasTerms = slices.ContainsFunc(j.termsOf, func(terms []histories.Term) bool { return len(terms) > 0 })
	if !j.hasTerms {
		j.acks, j.lastAck, j.writesAlternate = acknowledgedWrites(h)
	}
	return j
}

// readsByKeyAfter returns the reads that were invoked after a position, the last one first.
func readsByKeyAfter(h *histories.History, position int32) map[int32][]int32 {
	reads := map[int32][]int32{}
	for i := int32(len(h.Operations)) - 1; i >= 0 && h.Operations[i].Invoked > position; i-- {
		if op := &h.Operations[i]; op.F == histories.Read {
			reads[op.Key] = append(reads[op.Key], i)
		}
	}
	return reads
}

// acknowledgedWrites returns the acknowledged writes in order of invocation, and the last one of each node. alternate
// is set if a node acknowledged writes both before and after another node did.
func acknowledgedWrites(h *histories.History) (all, lastOfNode []int32, alternate bool) {
	lastOfNode = slices.Repeat([]int32{none}, len(h.Nodes))
	for i := range int32(len(h.Operations)) {
		op := &h.Operations[i]
		if !isAcknowledgedWrite(op) {
			continue
		}
		if previous := lastOfNode[op.Node]; previous != none && previous != all[len(all)-1] {
			alternate = true
		}
		lastOfNode[op.Node] = i
		all = append(all, i)
	}
	return all, lastOfNode, alternate
}

func isAcknowledgedWrite(op *histories.Operation) bool {
	return op.F != histories.Read && op.Outcome == histories.Happened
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
	if !isLacked || !m.write.Precedes(m.read) {
		return false
	}
	// An excuse for a later write would say nothing about the first one that the read lacks.
	if lacked.position < m.write.Invoked {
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

// isPlaced reports whether an index is that of an operation in the replayed order.
func (j *excuseJudge) isPlaced(op int32) bool {
	return op >= 0 && int(op) < len(j.h.Operations) && j.replay.stateOf[op] != none
}

// isLackedByAllFinalReads reports whether the read is final, and no final read has the write or a state that may
// contain it. That proves a loss. Only a store behind the nodes can still have the write.
func (m *miss) isLackedByAllFinalReads() bool {
	isFinalRead := m.read.Invoked >= m.final
	isEarlierWrite := m.write.Completed <= m.final
	if !isFinalRead || !isEarlierWrite {
		return false
	}
	hasStoreBehindNodes := m.replay.objects.AreCaches || slices.Contains(m.store.Keys, m.h.Keys[m.read.Key])
	if hasStoreBehindNodes {
		return false
	}
	r := m.replay
	for _, i := range m.finalReadsOf[m.read.Key] {
		if r.stateOf[i] < r.stateOf[m.Write] {
			continue
		}
		// A newer value counts too, unless it was written during the final reads: that would hide the loss.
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
	if m.wasReplaced(m.write.Invoked, m.read.Invoked) || m.firstThreat() != histories.Open {
		return false
	}
	// If the history records no leaders, these are the only signs of a failover.
	if m.writesHaveMoved() || m.holderFellSilent() {
		return false
	}
	return !m.readerLeads() || m.leaderAppliesLate()
}

// leaderAppliesLate reports whether the reader lacks only writes that it has committed itself in its present term, and
// not for long.
func (m *miss) leaderAppliesLate() bool {
	termOfWrite := len(m.termsBefore(m.write.Invoked))
	// If the holder was not yet the recorded leader, it took the write in the next term, which was recorded late.
	if m.leaderAt(m.write.Invoked) != m.holder {
		termOfWrite++
	}
	if m.reader != m.holder || m.termsBegunBy(m.read) > termOfWrite || timeBetween(m.write, m.read) >= longLag {
		return false
	}
	// Another node can have acknowledged one of these writes only by forwarding it to the reader.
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
	isReaderRecordedLeader := m.WasForwarded && m.reader == m.holder
	wasAcknowledgedElsewhere := m.write.Node != m.read.Node
	// A reader that was killed may have committed the write, and then lost it.
	wasOnlyDeposed := isReplacedLater && !wasKilled
	return isReaderRecordedLeader && wasAcknowledgedElsewhere && wasOnlyDeposed
}

// readerHadFault accepts a follower that could not receive the write: "n2 is cut off; read 1 at n2".
func (m *miss) readerHadFault() bool {
	citesFault := m.Cites >= 0 && int(m.Cites) < len(m.faults)
	if !citesFault || m.holder == "" || m.readerLeads() {
		return false
	}
	f := &m.faults[m.Cites]
	// A fault that hit the holder too may have cost the write.
	hitReaderButNotHolder := slices.Contains(f.Targets, m.reader) && !slices.Contains(f.Targets, m.holder)
	wasBetweenWriteAndRead := f.Start < m.read.Completed && f.Stop > m.write.Invoked
	return hitReaderButNotHolder && wasBetweenWriteAndRead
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
	case witness.Node == m.read.Node && isLater: // the reader caught up, unless it is a leader that got the value anew
		return !m.readerLeads() || !m.replay.mayBeOfLaterWrite(m.Cites)
	case m.readerLeads(): // a follower will adopt the reader's state, so only a later leader counts
		return m.isAtLeader(witness) && m.termsBegunBy(witness) > m.termsBegunBy(m.read)
	case node != m.holder: // the write was replicated
		return true
	case isLater: // the holder still has the write, which counts unless the holder is deposed
		return m.isAtLeader(witness) || !m.wasReplaced(m.write.Invoked, witness.Invoked)
	}
	// The holder had the write before the read. That counts only if nothing has happened to the holder since.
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
	// A write that was not acknowledged may never have left its node.
	if later.Outcome != histories.Happened {
		return later.Node == m.write.Node
	}
	// A holder that was killed in between may have lost the write before the later one.
	killsAfterWrite := func(f *histories.FaultSpan) bool { return kills(f) && f.Start > m.write.Invoked }
	if m.firstFault(m.holder, m.write.Completed, later.Invoked, killsAfterWrite) != histories.Open {
		return false
	}
	if m.h.Nodes[later.Node] == m.holder {
		return true
	}
	// Another node acknowledged the later write, and must have forwarded it to the holder. Without recorded leaders,
	// that is assumed only if nodes take turns with writes. Otherwise the change of node looks like a failover.
	wouldNoticeFailover := m.hasTerms || m.writesAlternate
	return wouldNoticeFailover && !m.wasReplaced(m.write.Invoked, later.Invoked)
}

// nextVersionFollows accepts "write 2 with version 7; read 1 at n2; write 3 at n2 with version 8". Without the 2, the 3
// would have got version 7, unless a write of unknown outcome had taken that.
func (m *miss) nextVersionFollows() bool {
	if !m.isPlaced(m.Cites) || m.readerWentOnAsLeader() {
		return false
	}
	next := &m.h.Operations[m.Cites]
	isWriteOfSameKey := isAcknowledgedWrite(next) && next.Key == m.write.Key
	hasHigherVersion := m.write.Version != histories.UnknownVersion && next.Version > m.write.Version
	if !isWriteOfSameKey || !hasHigherVersion {
		return false
	}
	return !m.mayBeLostTogether(next) && m.versionsCountTheWrite(next)
}

// mayBeLostTogether reports whether a later write may have been lost along with the write, and so proves nothing.
func (m *miss) mayBeLostTogether(next *histories.Operation) bool {
	// A deposed holder goes on counting versions in a copy that will be discarded.
	isAtHolder := m.holder != "" && m.h.Nodes[next.Node] == m.holder
	isDeposed := m.holder != m.leaderAt(next.Invoked) && m.wasReplaced(m.write.Invoked, next.Invoked)
	if isAtHolder && isDeposed {
		return true
	}
	if next.Invoked >= m.read.Invoked {
		return false
	}
	// The later write began before the read. If the reader leads, it has lost both.
	if m.readerLeads() {
		return true
	}
	// Two writes at one node in one term run the same risk.
	isInSameTerm := m.hasTerms && len(m.termsBefore(next.Completed)) == len(m.termsBefore(m.write.Completed))
	return isInSameTerm && next.Node == m.write.Node
}

// versionsCountTheWrite reports whether the versions up to that of a later write add up only if the write was kept.
func (m *miss) versionsCountTheWrite(next *histories.Operation) bool {
	// Count the versions in between that no acknowledged write has, and the writes that may have them.
	unused := next.Version - m.write.Version - 1
	var unknown, unknownElsewhere int64
	ops := m.h.Operations
	for i := max(0, int(m.Write)-maxConcurrency); i < len(ops) && ops[i].Invoked < next.Completed; i++ {
		op := &ops[i]
		if op.F == histories.Read {
			continue
		}
		isSameKey := op.Key == next.Key
		hasVersionBetween := m.write.Version < op.Version && op.Version < next.Version
		wasSentElsewhereLater := op.Invoked > m.write.Invoked && m.h.Nodes[op.Node] != m.holder
		switch {
		case isSameKey && op.Version == m.write.Version && op.Node != m.write.Node: // the version was given again
			return false
		case isSameKey && op.Outcome == histories.Happened && hasVersionBetween:
			unused--
		case isSameKey && op.Outcome == histories.Unknown && wasSentElsewhereLater:
			unknownElsewhere++
		case op.Outcome != histories.Failed: // the keys may share one counter
			unknown++
		}
	}
	// If there are more timeouts at other nodes than unused versions, one of them may have got the write's version.
	mayHaveTakenVersion := unknownElsewhere > max(unused, 0)
	explainsAllVersions := unused <= unknown+unknownElsewhere
	return explainsAllVersions && !mayHaveTakenVersion
}

// maxConcurrency is how many operations before a write may have taken effect after it.
const maxConcurrency = 100
