package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file rates how likely it is that a write is lost, given that a read lacked it:
//
//	write 1 at n1
//	write 2 at n1    n1 acknowledges the write, so we call it the writer
//	n1 is killed
//	read 1 at n2     n2 lacks the write, and we call it the reader
//
// The rating is a writeDoubt, whose level is one of these:
//
//   - noDoubt (the zero value): there is no reason to suspect a loss.
//   - unconfirmed: lag is as likely as a loss.
//   - appearsLost: a loss is the likely explanation.
//
// If n2 has become the leader, it will carry on without the 2, and the write is lost. If n2 is a
// follower, it may simply lag. So the rating depends above all on the role of the reader:
//
//	the reader                                  function             worst rating
//	is recorded as the writer's successor       doubtAtNewLeader     appearsLost
//	accepted the next write, and so may lead    doubtAtNextWriter    appearsLost
//	shows no sign of leading                    doubtAtFollower      unconfirmed
//
// Two more things matter. The first is whether an event put the write at risk, as the kill does
// above. findRisk looks for such an event: a fault of the leader that held the write, or else a
// change of leader. The second is for how long the reader lacked the write. noticeableLag (1 s) is
// slower than normal replication, and longLag (5 s) is too slow even for an election.

// doubtAbout rates one of the writes that the read l.read lacks. It chooses a row of the table
// above.
func (f *lossFinder) doubtAbout(l *possibleLoss, write *histories.Operation) writeDoubt {
	// A term is the time during which one node led. It is passed around as an index into f.keyTerms,
	// and is -1 before the first recorded leader.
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

// wasAcceptedByEarlierLeader reports whether a write was accepted under a leader before the reader,
// which leads in the given term. If the reader is n2, that can happen in two ways:
//
//	write 2 at n1; n2 leads    the write came before the takeover
//	n2 leads; write 2 at n1    the deposed leader n1 accepted it afterwards
func (f *lossFinder) wasAcceptedByEarlierLeader(l *possibleLoss, write *histories.Operation, term int) bool {
	began := f.keyTerms[term].Began
	if write.Invoked < began.Position {
		// The term may have been recorded late, so the reader may have accepted the write as leader.
		mayBeReadersOwn := write.Node == l.read.Node && write.Return > began.Earliest
		return !mayBeReadersOwn
	}
	// The write came after the takeover, so it counts only if it went to the previous leader, and
	// that node had not resigned.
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

// oldLeaderFollowsFrom returns the position from which the leader before the given term is known to
// be a follower. In "n1 leads; n2 leads; write 3 at n2; read 3 at n1", that is the end of the read.
// In general, it is the old leader's first read of a write that another node accepted after the term
// began. The result is histories.Open if there is no such read.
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

// doubtAtNewLeader rates a write that was accepted under an earlier leader. The reader is the new
// leader, in the given term. Later writes build on the reader's state, so the write usually appears
// lost.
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

// doubtAtNextWriter rates a missing write if the reader accepted the next write:
//
//	write 2 at n1; read 1 at n2; write 3 at n2
//
// n2 may be a new leader that the history does not record, or a follower that forwards writes. The
// rating is left to doubtAfterRisk if some event could have lost the 2, and otherwise to
// doubtWithoutRisk.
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

// doubtAfterRisk continues doubtAtNextWriter for a write that a fault or a change of leader put at
// risk. d is the result of findRisk: d.riskFrom is the position of that event, and d.missingFor is
// the time from there to the read.
//
// The write is unconfirmed if the reader had time to catch up. It appears lost only if the history
// also looks like a failover from the writer to the reader.
func (f *lossFinder) doubtAfterRisk(l *possibleLoss, write *histories.Operation, d writeDoubt) writeDoubt {
	hadTimeToCatchUp := d.missingFor >= recorded.Reaction || timeUntilRead(write.Return, l.read) >= noticeableLag
	// In a history without times, it has to be enough that the read came after the risk.
	isUntimedAndAfterRisk := l.read.Call == histories.UnknownTime && d.riskFrom < l.read.Invoked
	if hadTimeToCatchUp || isUntimedAndAfterRisk {
		d.level = unconfirmed
	}
	// If the writer failed and the healthy reader carried on without the write, that was a failover,
	// and the reader is the successor.
	hitsOnlyWriter := d.fault != nil && d.fault.Hits(f.nodeOf(write)) && !d.fault.Hits(f.nodeOf(l.read))
	d.isAtSuccessor = hitsOnlyWriter && d.missingFor >= noticeableLag
	// Even a successor may still be catching up. That is unlikely after longLag, or if the writer
	// was cut off and so could not replicate the write.
	if d.isAtSuccessor && (d.missingFor >= longLag || ranDuringPartition(write, d.fault)) {
		d.level = appearsLost
	}
	return d
}

// doubtWithoutRisk continues doubtAtNextWriter for a write whose loss no recorded event would
// explain. The write is then at most unconfirmed. Even that requires that the reader lacked the
// write for long, had no fault, and acts like a leader.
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
	// If the writer went on to accept the next write, it probably still had this one.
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
