package incident

import (
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file tells replication lag from data loss. Its input is a possibleLoss: a read (l.read) that
// lacks acknowledged writes (l.lacked), which the read's node never returns later either. Below, the
// reader is the node of that read, and the writer is the node that acknowledged a missing write.
//
//	write 2 at n1    n1 is the writer
//	n1 is killed     this puts the write at risk
//	read 1 at n2     n2 is the reader
//	write 3 at n2    l.nextWrite
//
// The history proves no loss here, so the rules are heuristics. They produce warnings, and never
// change whether a required consistency level was met. There are three steps:
//
//   - Each missing write gets a level of doubt. That depends on the role of the reader: a new leader
//     (doubtAtNewLeader), a node that may be the leader since it accepted the next write
//     (doubtAtNextWriter), or a follower (doubtAtFollower). A leader that lacks a write will
//     overwrite it, whereas a follower may simply lag.
//   - The doubt is dropped if some other read shows that the write survived (showsWriteWasKept).
//   - The doubt is dropped or weakened by a later linearizable read, or by versions (reportDoubts).
//
// A term is the time during which one node led, and is passed around as an index into f.keyTerms. A
// term is often recorded late, so its beginning has an Earliest and a Latest time. A position is the
// index of an event in the history. Invoked and Completed of an operation, and Start and Stop of a
// fault, are positions; Call, Return, From and To are the matching times in nanoseconds. A path is a
// way to read, such as a quorum read. The node number 0 means that the history does not name the
// node. recorded.Reaction, 100 ms, is the time that nodes need to notice a change.

// Normal replication does not explain why a node lacks a write for noticeableLag. After longLag, an
// election or the replay of a log is not a likely reason either.
const (
	noticeableLag = int64(time.Second)
	longLag       = int64(5 * time.Second)
)

type doubtLevel int

const (
	noDoubt     doubtLevel = iota
	unconfirmed            // lag is as likely as a loss
	appearsLost
)

// writeDoubt says how likely it is that a missing write is lost, and why. The zero value is no doubt.
type writeDoubt struct {
	write *histories.Operation
	level doubtLevel
	// riskFrom is the position from which the write could have been lost, for example because its
	// leader was killed. missingFor is how many nanoseconds after that the read still lacked it.
	riskFrom   int32
	missingFor int64
	// fault is the fault that put the write at risk, or nil.
	fault *recorded.Fault
	// isAtSuccessor is set if the reader appears to have succeeded the writer as leader. Later
	// writes then build on the reader's state, so it does not help that other nodes have the write.
	isAtSuccessor bool
}

// isLongAtSuccessor reports whether the new leader lacked the write for too long to be catching up.
func (d writeDoubt) isLongAtSuccessor() bool { return d.isAtSuccessor && d.missingFor >= longLag }

// isStrong reports whether the doubt stands even if the key was read on a linearizable path afterwards.
func (d writeDoubt) isStrong() bool { return d.level == appearsLost || d.isLongAtSuccessor() }

// classifyWrites adds each write of a possible loss that is in doubt to the result, as apparently
// lost or as unconfirmed. If some read shows that one of the doubted writes was kept, it adds
// nothing, and returns true. Nodes apply writes in order, so one kept write is taken as evidence for
// all of them.
func (f *lossFinder) classifyWrites(l *possibleLoss) (isExplained bool) {
	var doubts []writeDoubt
	for n, write := range l.lacked {
		d := f.doubtAbout(l, write.Operation)
		if d.level == noDoubt {
			continue
		}
		d.write = write.Operation
		if slices.ContainsFunc(l.readsWith(n), func(read *histories.Operation) bool { return f.showsWriteWasKept(l, d, read) }) {
			return true
		}
		// Only a write that was acknowledged before the read began had to be visible to it.
		if write.Outcome == histories.Happened && write.Precedes(l.read) {
			doubts = append(doubts, d)
		}
	}
	if len(doubts) > 0 {
		f.reportDoubts(l, doubts)
	}
	return false
}

// reportDoubts adds doubted writes to the result, unless a later linearizable read or the version of
// the next write suggests that they were kept. doubts is in order of invocation, and is not empty.
func (f *lossFinder) reportDoubts(l *possibleLoss, doubts []writeDoubt) {
	last := doubts[len(doubts)-1]
	// The sum of a counter may lack just one addition, so only the most doubtful one is reported.
	if l.isCounter {
		doubts = []writeDoubt{slices.MaxFunc(doubts, func(a, b writeDoubt) int { return int(a.level - b.level) })}
	}
	// A later linearizable read outweighs weak doubts. It outweighs strong doubts too if the stale
	// read may have come from a cache, since that read then says little about the reader's own state.
	hasStrongDoubt := slices.ContainsFunc(doubts, writeDoubt.isStrong)
	if f.isReadLinearizablyAfter(l.read) && (!hasStrongDoubt || f.isCache(l.read.Path)) {
		return
	}
	// If the next write continued the version numbers, it built on the doubted writes. But if a new
	// leader lacked them for long, the evidence conflicts, and they are reported as unconfirmed.
	versionsFollow := f.nextVersionFollows(l, last)
	if versionsFollow && !last.isLongAtSuccessor() {
		return
	}
	for _, d := range doubts {
		// If the values name leaders, as in Kafka's metadata, the controller's store may still have
		// a change that no node shows. So such a write is at most unconfirmed.
		if d.level == appearsLost && !versionsFollow && !f.scopes.NamesLeaders(l.read) {
			f.addApparentlyLost(l, d)
		} else {
			f.addUnconfirmed(l, d)
		}
	}
}

func (f *lossFinder) addApparentlyLost(l *possibleLoss, d writeDoubt) {
	f.result.Writes[d.write] = true
	if earliest := f.result.FirstLacked; earliest == nil || d.write.Invoked < earliest.Write.Invoked {
		f.result.FirstLacked = &LackedWrite{Write: d.write, Read: l.read, IsOfSum: l.isCounter}
	}
}

// addUnconfirmed records an unconfirmed write. The result keeps only the earliest one.
func (f *lossFinder) addUnconfirmed(l *possibleLoss, d writeDoubt) {
	if earliest := f.result.Unconfirmed; earliest == nil || d.write.Invoked < earliest.Write.Invoked {
		f.result.Unconfirmed = &LackedWrite{Write: d.write, Read: l.read, IsOfSum: l.isCounter}
	}
}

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
	// A new leader that lacks the write only briefly may still be applying its log. But it cannot
	// have a write that a deposed or cut-off leader accepted alone.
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

// findRisk looks for an event, before the position until, through which a write could have been
// lost: a fault of the leader that held it, or else that leader's replacement. isAtRisk says
// whether there was one. The caller sets the level of the doubt.
func (f *lossFinder) findRisk(l *possibleLoss, write *histories.Operation, until int32) (d writeDoubt, isAtRisk bool) {
	if fault := f.firstFaultOn(f.nodeHoldingWrite(write), write, until); fault != nil {
		return writeDoubt{riskFrom: max(fault.Start, write.Invoked), missingFor: timeUntilRead(max(fault.From, write.Return), l.read), fault: fault}, true
	}
	next := f.termAt(write) + 1
	if next == len(f.keyTerms) || f.keyTerms[next].Began.Position > until || f.keyTerms[next].Node == f.nodeOf(write) {
		return writeDoubt{}, false // no takeover came in time, or the writer itself took over
	}
	// If the replaced leader lacks another node's write, the successor probably accepted that write
	// before its takeover was recorded. The takeover then did not put the write at risk.
	readerWasReplaced := next > 0 && f.keyTerms[next-1].Node == f.nodeOf(l.read)
	if readerWasReplaced && l.read.Node != write.Node {
		return writeDoubt{}, false
	}
	began := f.keyTerms[next].Began
	return writeDoubt{riskFrom: began.Position, missingFor: timeUntilRead(began.Latest, l.read)}, true
}

// showsWriteWasKept takes a read that returned a doubted write, and reports whether that read shows
// that the write survived the event which put it at risk.
func (f *lossFinder) showsWriteWasKept(l *possibleLoss, d writeDoubt, read *histories.Operation) bool {
	write := d.write
	node := f.nodeOf(read)
	if read.Node == l.read.Node {
		// The reader itself had the write, and later went back to an older value. That is a different
		// anomaly, which lastingSetbacks judges. Without node names, the two reads may be from
		// different nodes, so the read counts only if it came after the risk.
		return read.Node != 0 || read.Invoked > d.riskFrom
	}
	isBeforeRisk := read.Invoked < d.riskFrom
	// Nodes that are cut off may go on returning a write that the rest of the cluster has lost.
	isInsidePartition := d.fault != nil && d.fault.Traits.Any(histories.Cuts) && d.fault.Hits(node) && read.Invoked < d.fault.Stop
	if isBeforeRisk || isInsidePartition {
		return false
	}
	isWriter := read.Node == write.Node
	term := f.termAt(read)
	switch {
	case term > f.termAt(write) && f.keyTerms[term].Node == node:
		return true // a later leader has it
	case d.isAtSuccessor:
		// The new leader lacks the write. Only a later linearizable read outweighs that, and not at
		// the writer, which may be a deposed leader.
		return f.IsLinearizable[read.Path] && !isWriter && read.Invoked > l.read.Completed
	case isWriter:
		// The writer's own copy counts only while no later write or leader can have replaced it.
		return l.nextWrite == nil && term == f.termAt(write)
	}
	return true
}

// isReadLinearizablyAfter reports whether the key was read on a linearizable path after a stale read.
// If the write had been lost, that path would have missed it too, and would not be linearizable.
func (f *lossFinder) isReadLinearizablyAfter(stale *histories.Operation) bool {
	if !slices.Contains(f.IsLinearizable, true) {
		return false
	}
	return slices.ContainsFunc(f.readsAfter(stale.Completed), func(read written.Entry) bool { return f.IsLinearizable[read.Path] })
}

// isCache reports whether a path behaves like a cache: a read on it has lacked a write that the same node had
// already returned on a linearizable path. A write that is missing on such a path may still be on the node.
func (f *lossFinder) isCache(path int16) bool {
	if f.isCacheByPath == nil {
		f.isCacheByPath = f.findCaches()
	}
	return f.isCacheByPath[path]
}

// findCaches computes isCache for all paths, in one pass over the history.
func (f *lossFinder) findCaches() []bool {
	type keyAtNode struct {
		key  int32
		node int16
	}
	h := f.History
	caches := make([]bool, len(h.Paths))
	lastLinearizable := map[keyAtNode]*histories.Operation{}
	for i := range h.Operations {
		read := &h.Operations[i]
		if read.F != histories.Read || read.Outcome != histories.Happened || caches[read.Path] {
			continue
		}
		at := keyAtNode{read.Key, read.Node}
		if f.IsLinearizable[read.Path] {
			lastLinearizable[at] = read
		} else if fresh := lastLinearizable[at]; fresh != nil && fresh.Precedes(read) {
			missed := f.Index.FirstMissed(read)
			caches[read.Path] = missed != nil && (missed == fresh || missed.Precedes(fresh))
		}
	}
	return caches
}

// firstFaultOn returns the first fault that may have killed, paused or cut off a node between the start
// of a write and the position until, or nil. The empty name stands for any node.
func (f *lossFinder) firstFaultOn(node string, write *histories.Operation, until int32) *recorded.Fault {
	// Skip the faults that had ended before the write. Reach is the latest end so far.
	first := sort.Search(len(f.faults), func(i int) bool { return f.faults[i].Reach > write.Invoked })
	for i := first; i < len(f.faults) && f.faults[i].Start < until; i++ {
		fault := &f.faults[i]
		mayDisableNode := fault.MayKill() || fault.Traits.Any(histories.Cuts|histories.Pauses)
		if !mayDisableNode || !fault.Acted() || fault.OfMessage() {
			continue // the fault was harmless, did nothing, or hit only a single message
		}
		endedBeforeWrite := fault.Stop < write.Invoked
		if endedBeforeWrite || (node != "" && !fault.MayHit(node)) {
			continue
		}
		// The history may not record the restart after a kill. A node that accepts a write long
		// after it was killed must have restarted.
		hasRestarted := fault.MayKill() && node == f.nodeOf(write) && write.Call-fault.From > longLag
		if !hasRestarted {
			return fault
		}
	}
	return nil
}

// nodeHoldingWrite returns the node on which the survival of a write depends. That is the node that
// accepted the write, unless that node only forwarded it to the leader.
func (f *lossFinder) nodeHoldingWrite(write *histories.Operation) string {
	node := f.nodeOf(write)
	term := f.termAt(write)
	if term < 0 || (f.onlyLeadersWrite && node != "") {
		return node
	}
	// The bounds of terms are imprecise, so the leader of the previous or the next term may have
	// accepted the write as leader too.
	nearby := f.keyTerms[max(0, term-1):min(term+2, len(f.keyTerms))]
	if slices.ContainsFunc(nearby, func(t histories.Term) bool { return t.Node == node }) {
		return node
	}
	return f.keyTerms[term].Node
}

// termAt returns the term in which an operation began, or -1 if it began before the first term.
// Terms are recorded late, so the result is the next term if the operation's own node leads in that
// term and may already have led.
func (f *lossFinder) termAt(op *histories.Operation) int {
	begun := countTermsBegunBy(f.keyTerms, op.Invoked)
	if begun < len(f.keyTerms) && f.keyTerms[begun].Node == f.nodeOf(op) && f.keyTerms[begun].Began.Earliest < op.Call {
		return begun
	}
	return begun - 1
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

func (f *lossFinder) nodeOf(op *histories.Operation) string { return f.History.Nodes[op.Node] }

// ranDuringPartition reports whether a fault is a partition that was in force during the
// whole of a write. It does not check which nodes the partition cut off.
func ranDuringPartition(write *histories.Operation, fault *recorded.Fault) bool {
	inForceFrom := fault.From + fault.Beginning // Beginning is how long it took to inject the fault
	return fault.Traits.Any(histories.Cuts) && write.Invoked > fault.Start && write.Call >= inForceFrom && write.Completed < fault.Stop
}

// timeUntilRead returns the nanoseconds from a time to the start of a read, or 0 if either is unknown.
func timeUntilRead(from int64, read *histories.Operation) int64 {
	if from == histories.UnknownTime || read.Call == histories.UnknownTime {
		return 0
	}
	return read.Call - from
}
