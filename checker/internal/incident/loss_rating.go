package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file rates how likely it is that a write is lost, given that a read lacked it. The writer is
// the node that acknowledged the write, and the reader is the node that served the read. A leader
// that lacks a write will overwrite it, whereas a follower may simply lag. So the rating depends on
// the role of the reader:
//
//	the reader                                  function             worst rating
//	is recorded as the writer's successor       doubtAtNewLeader     appearsLost
//	accepted the next write, and so may lead    doubtAtNextWriter    appearsLost
//	shows no sign of leading                    doubtAtFollower      unconfirmed
//
// A term is the time during which one node led. It is passed around as an index into f.keyTerms.

// doubtAbout rates one missing write, by the role of the reader.
func (f *lossFinder) doubtAbout(l *possibleLoss, write *histories.Operation) writeDoubt {
	term := f.termAt(l.read)
	readerLeads := term >= 0 && f.keyTerms[term].Node == f.nodeOf(l.read)
	if readerLeads && f.wasAcceptedByEarlierLeader(l, write, term) {
		return f.doubtAtNewLeader(l, write, term)
	}
	readerAcceptedNextWrite := l.nextWrite != nil && l.nextWrite.Node == l.read.Node && write.Precedes(l.nextWrite)
	if readerAcceptedNextWrite && f.mayLead(l.nextWrite) {
		return f.doubtAtNextWriter(l, write)
	}
	return f.doubtAtFollower(l, write)
}

// wasAcceptedByEarlierLeader reports whether a write was accepted by a predecessor of the reader,
// which leads in the given term: either before that term began, or by the deposed leader afterwards.
func (f *lossFinder) wasAcceptedByEarlierLeader(l *possibleLoss, write *histories.Operation, term int) bool {
	began := f.keyTerms[term].Began
	if write.Invoked < began.Position {
		// The term may have been recorded late, so the reader may have accepted the write as leader.
		mayBeReadersOwn := write.Node == l.read.Node && write.Return > began.Earliest
		return !mayBeReadersOwn
	}
	if term == 0 || write.Node == l.read.Node {
		return false
	}
	previous := f.keyTerms[term-1]
	hadResigned := previous.Resigned != nil && previous.Resigned.Position < write.Invoked
	if previous.Node != f.nodeOf(write) || hadResigned {
		return false
	}
	// An old leader that has become a follower may forward a write, and acknowledge it just before
	// the new leader applies it. Such a write belongs to the new leader.
	return f.onlyLeadersWrite || write.Invoked < f.oldLeaderFollowsFrom(term)
}

// oldLeaderFollowsFrom returns the position from which the predecessor of a term's leader is known
// to be a follower. That is when it first returned a write that another node had accepted since the
// term began. The result is histories.Open if it never did.
func (f *lossFinder) oldLeaderFollowsFrom(term int) int32 {
	if position, isKnown := f.followsFrom[term]; isKnown {
		return position
	}
	began := f.keyTerms[term].Began.Position
	f.followsFrom[term] = histories.Open
	for _, read := range f.readsAfter(began) {
		if f.nodeOf(read.Operation) != f.keyTerms[term-1].Node {
			continue
		}
		source := f.Index.Source(read.Operation, written.Access{Step: histories.Step{Kind: histories.StepRead, Value: read.Datum}, Key: f.key})
		if source != nil && source.Node != read.Node && source.Invoked > began {
			f.followsFrom[term] = read.Completed
			break
		}
	}
	return f.followsFrom[term]
}

// doubtAtNewLeader rates a write of an earlier leader if the reader leads in the given term.
func (f *lossFinder) doubtAtNewLeader(l *possibleLoss, write *histories.Operation, term int) writeDoubt {
	next := term + 1
	writerLeadsNext := next < len(f.keyTerms) && f.keyTerms[next].Node == f.nodeOf(write)
	if writerLeadsNext && !f.acknowledgedWriteBetween(l.read.Node, write.Completed, f.keyTerms[next].Began.Position) {
		return writeDoubt{} // the writer became leader again before the reader overwrote the write
	}
	began := f.keyTerms[term].Began
	d := writeDoubt{level: unconfirmed, riskFrom: began.Position, missingFor: timeUntilRead(max(began.Latest, write.Return), l.read), isAtSuccessor: true}
	// A new leader may still be applying its log, so it gets recorded.Reaction (100 ms) to catch up.
	// Waiting does not help if the writer was deposed or cut off, since the write never reached that log.
	writerWasDeposed := f.onlyLeadersWrite && write.Invoked > began.Position
	if d.missingFor >= recorded.Reaction || writerWasDeposed || wasCutOff(f.History, f.faults, write) {
		d.level = appearsLost
	}
	return d
}

// doubtAtNextWriter rates a missing write if the reader accepted the next write. The reader may be a
// new leader that the history does not record, or a follower that forwards writes.
func (f *lossFinder) doubtAtNextWriter(l *possibleLoss, write *histories.Operation) writeDoubt {
	risk, isAtRisk := f.findRisk(l, write, l.nextWrite.Completed)
	if !isAtRisk {
		return f.doubtWithoutRisk(l, write)
	}
	if l.read.Node == 0 { // without node names, nothing shows that the reader got the next write
		return f.doubtAtFollower(l, write)
	}
	// A node keeps its own writes through a pause or a change of leader. Only a kill may erase them.
	mayHaveBeenKilled := risk.fault != nil && risk.fault.MayKill()
	if write.Node == l.read.Node && !mayHaveBeenKilled {
		return f.doubtWithoutRisk(l, write)
	}
	return f.doubtAfterRisk(l, write, risk)
}

// doubtAfterRisk is doubtAtNextWriter for a write that a fault or a change of leader put at risk. d
// is the result of findRisk. The write appears lost only if a fault hit the writer and not the reader.
func (f *lossFinder) doubtAfterRisk(l *possibleLoss, write *histories.Operation, d writeDoubt) writeDoubt {
	hadTimeToCatchUp := d.missingFor >= recorded.Reaction || timeUntilRead(write.Return, l.read) >= noticeableLag
	// In a history without times, it has to be enough that the read came after the risk.
	isUntimedAndAfterRisk := l.read.Call == histories.UnknownTime && d.riskFrom < l.read.Invoked
	if hadTimeToCatchUp || isUntimedAndAfterRisk {
		d.level = unconfirmed
	}
	// If the writer failed and the healthy reader carried on without the write, that was a failover.
	hitsOnlyWriter := d.fault != nil && d.fault.Hits(f.nodeOf(write)) && !d.fault.Hits(f.nodeOf(l.read))
	d.isAtSuccessor = hitsOnlyWriter && d.missingFor >= noticeableLag
	if d.isAtSuccessor && (d.missingFor >= longLag || ranDuringPartition(write, d.fault)) {
		d.level = appearsLost
	}
	return d
}

// doubtWithoutRisk is doubtAtNextWriter for a write whose loss no recorded event would explain. The
// write is then at most unconfirmed, and only if the reader lacked it for long and acts as the leader.
func (f *lossFinder) doubtWithoutRisk(l *possibleLoss, write *histories.Operation) writeDoubt {
	missingFor := timeUntilRead(write.Return, l.read)
	minLag := noticeableLag
	if write.Node == l.read.Node { // one node accepted both writes, so there is no sign of a failover
		minLag = longLag
	}
	switch {
	case missingFor < minLag:
		return writeDoubt{}
	case f.firstFaultOn(f.nodeOf(l.read), write, l.read.Completed) != nil:
		return writeDoubt{} // a fault of the reader explains why it lags
	case !f.acknowledgedNextWritesToo(l.nextWrite):
		return writeDoubt{} // the reader only forwards writes
	}
	return writeDoubt{level: unconfirmed, riskFrom: write.Invoked, missingFor: missingFor, isAtSuccessor: missingFor >= longLag}
}

// doubtAtFollower rates a missing write if the reader shows no sign of leading. The reader may simply
// lag, so the write is at most unconfirmed, and only if some event put it at risk.
func (f *lossFinder) doubtAtFollower(l *possibleLoss, write *histories.Operation) writeDoubt {
	d, isAtRisk := f.findRisk(l, write, l.read.Completed)
	if !isAtRisk {
		return writeDoubt{}
	}
	// A node that is cut off cannot replicate its writes, so even a brief absence counts.
	writerWasCutOff := d.fault != nil && d.fault.Hits(f.nodeOf(write)) && ranDuringPartition(write, d.fault)
	if d.missingFor < noticeableLag && !writerWasCutOff {
		return writeDoubt{}
	}
	// A fault of the reader itself explains why it lags.
	if fault := f.firstFaultOn(f.nodeOf(l.read), write, l.read.Completed); fault != nil && fault.Hits(f.nodeOf(l.read)) {
		return writeDoubt{}
	}
	writerAcceptedNextWrite := l.nextWrite != nil && write.Node != 0 && l.nextWrite.Node == write.Node
	if writerAcceptedNextWrite && d.fault != nil {
		// A writer can drop its write when it is killed, or roll it back when its partition heals.
		mayHaveDroppedIt := d.fault.MayKill() || (ranDuringPartition(write, d.fault) && d.fault.Stop < l.nextWrite.Completed)
		if !mayHaveDroppedIt && f.termAt(write) == f.termAt(l.nextWrite) {
			return writeDoubt{} // the writer kept its state, so the next write built on this one
		}
	}
	d.level = unconfirmed
	return d
}

// mayLead reports whether the node of a write may have been the leader, as far as the recorded
// terms show. The next term counts too, because it may have been recorded late.
func (f *lossFinder) mayLead(write *histories.Operation) bool {
	term := f.termAt(write)
	if term < 0 || write.Node == 0 || f.onlyLeadersWrite {
		return true
	}
	return slices.ContainsFunc(f.keyTerms[term:min(term+2, len(f.keyTerms))], func(t histories.Term) bool { return t.Node == f.nodeOf(write) })
}

// acknowledgedWriteBetween reports whether a node acknowledged a write to the key that began between
// two positions.
func (f *lossFinder) acknowledgedWriteBetween(node int16, from, to int32) bool {
	between := f.writes[f.countWritesBefore(min(from, to)):f.countWritesBefore(to)]
	return slices.ContainsFunc(between, func(write written.Entry) bool { return write.Node == node && write.Outcome == histories.Happened })
}

// acknowledgedNextWritesToo reports whether the node of a write also acknowledged the next few
// writes. That suggests a leader, and not one of several nodes that forward writes.
func (f *lossFinder) acknowledgedNextWritesToo(first *histories.Operation) bool {
	const maxWritesChecked = 10
	later := f.writes[f.countWritesBefore(first.Invoked):]
	return !slices.ContainsFunc(later[:min(maxWritesChecked, len(later))], func(write written.Entry) bool {
		return write.Outcome == histories.Happened && write.Node != first.Node
	})
}
