package verify

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// An excuse says why a read that lacks an acknowledged write does not show a loss (see excuses.go). This file has the
// rule that checks each Reason for an excuse, followed by the rule's helpers. Only nextVersionFollows is elsewhere, in
// excuse_versions.go. Unless they have their own writes, the examples continue this history:
//
//	write 1 at n1; write 2 at n1
//
// "The write" is the write of 2, and "the read" is a read of 1 at n2. n2 is the reader. n1 is the holder: the node on
// which the write depends until it is replicated.

// isOnRecord accepts a read if the system itself is known to have each write that the read lacks. The evidence is the
// system's own log, or the event "store-has", which lists the keys whose writes the durable store has kept.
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

// lackedWrites yields the writes that were acknowledged before the read, and that come after the read's state in the
// replayed order of its key.
func (m *miss) lackedWrites(yield func(*histories.Operation) bool) {
	for _, s := range m.replay.states[m.replay.stateOf[m.Read]+1:] {
		// A state without a write is the initial state of the next key.
		if s.write == none || m.h.Operations[s.write].Invoked > m.read.Invoked {
			return
		}
		if write := &m.h.Operations[s.write]; write.Precedes(m.read) && !yield(write) {
			return
		}
	}
}

// holderWasHealthy accepts "read 1 at n2" as ordinary lag, if nothing had happened to n1 by then. If the reader is itself
// the leader, it may lack the write only briefly.
func (m *miss) holderWasHealthy() bool {
	if m.wasReplaced(m.write.Invoked, m.read.Invoked) || m.holderWasThreatened() {
		return false
	}
	// If the history records no leaders, these are the only signs of a failover.
	if m.writesHaveMoved() || m.holderFellSilent() {
		return false
	}
	return !m.readerLeads() || m.leaderAppliesLate()
}

// leaderAppliesLate reports whether the reader, which leads, may only be slow to apply its own writes. It must have
// committed each lacked write itself, must not have begun a new term since, and must be behind for less than longLag.
func (m *miss) leaderAppliesLate() bool {
	termOfWrite := len(m.termsBefore(m.write.Invoked)) // the first term is 1
	// If the holder was not yet the recorded leader, it took the write in the next term, which was recorded late.
	if m.leaderAt(m.write.Invoked) != m.holder {
		termOfWrite++
	}
	isHolderInSameTerm := m.reader == m.holder && m.termsBegunBy(m.read) <= termOfWrite
	if !isHolderInSameTerm || timeBetween(m.write, m.read) >= longLag {
		return false
	}
	// Another node can have acknowledged one of these writes only by forwarding it to the reader.
	for write := range m.lackedWrites {
		other := *m // the same miss, but with this write, and with the claim that it was forwarded
		other.write = write
		other.WasForwarded = m.leaderAt(write.Invoked) != ""
		if write.Node != m.read.Node && !other.hasPossibleHolder() {
			return false
		}
	}
	return true
}

// readerWasDeposed accepts an old leader that lacks a write which another node acknowledged:
//
//	n2 leads; write 2 at n3; n1 leads; read 1 at n2
//
// By the recorded terms, n3 forwarded the write to n2. But then n2 would have it. So n1 had already taken over and
// committed the write, and the takeover was recorded late.
func (m *miss) readerWasDeposed() bool {
	termsAfterWrite := m.terms[len(m.termsBefore(m.write.Invoked)):]
	isReplacedLater := slices.ContainsFunc(termsAfterWrite, func(t histories.Term) bool { return t.Node != m.reader })
	wasKilled := m.wasHit(m.reader, m.write.Invoked, m.read.Completed, kills)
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

// isShownByRead accepts an excuse that cites another read, the witness, which shows that the write still exists. That may
// be the reader's own, as in "read 1 at n2; read 2 at n2", or a read at another node whose copy is likely to last.
func (m *miss) isShownByRead() bool {
	if !m.isPlaced(m.Cites) || m.h.Operations[m.Cites].F != histories.Read || !m.showsWrite(m.Cites) {
		return false
	}
	witness := &m.h.Operations[m.Cites]
	node := m.h.Nodes[witness.Node]
	isLater := witness.Completed > m.read.Invoked
	switch {
	case m.mayShowDeposedCopy(witness, m.write, m.read): // a deposed leader's copy may be discarded
		return false
	case witness.Node == m.read.Node && isLater:
		// The reader caught up. But a leader may have lost the write, and then got the same value from a later write.
		return !m.readerLeads() || !m.replay.mayBeOfLaterWrite(m.Cites)
	case m.readerLeads(): // a follower will adopt the reader's state, so only a later leader counts
		return m.isAtLeader(witness) && m.termsBegunBy(witness) > m.termsBegunBy(m.read)
	case node != m.holder: // the write was replicated
		return true
	case isLater: // the holder still has the write, which counts unless the holder is deposed
		return m.isAtLeader(witness) || !m.wasReplaced(m.write.Invoked, witness.Invoked)
	}
	// The holder had the write before the read.
	return m.holderWasUndisturbedSince(witness)
}

// holderWasUndisturbedSince reports whether the holder was neither killed, cut off nor replaced between a read of the write
// at the holder, the witness, and the read that lacks the write.
func (m *miss) holderWasUndisturbedSince(witness *histories.Operation) bool {
	strikesLater := func(f *histories.FaultSpan) bool { return f.Start > witness.Invoked && (kills(f) || cuts(f)) }
	isUndisturbed := !m.wasHit(m.holder, witness.Invoked, m.read.Completed, strikesLater)
	from := m.write.Invoked
	if m.isAtLeader(witness) { // earlier takeovers do not matter: the holder leads again, and still has the write
		from = witness.Invoked
	}
	return isUndisturbed && !m.wasReplaced(from, m.read.Invoked) && !m.writesHaveMoved()
}

// showsWrite reports whether a read shows that its node had the write. A later write of the same holder counts too,
// since nodes apply writes in order.
func (m *miss) showsWrite(read int32) bool {
	r := m.replay
	if r.contains(read, m.Write) {
		return true
	}
	if r.objects.AreSets || m.h.Operations[read].Key != m.read.Key || r.stateOf[read] < r.stateOf[m.Write] {
		return false
	}
	// The read returned a later write of the same register. Check that this write was made on top of the lacked one.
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
	if m.wasHit(m.holder, m.write.Completed, later.Invoked, killsAfterWrite) {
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
