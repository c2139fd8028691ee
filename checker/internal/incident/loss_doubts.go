package incident

import (
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file decides whether a possibleLoss, a read that lacks acknowledged writes which its node
// never shows later, is lag or a loss. It is ordinary lag as long as the node that has the write
// remains the leader. Otherwise the write is in doubt. How much depends on the node that lacks it:
//
//	it has become the leader                              doubtAtNewLeader
//	it accepts the next write, so it may be the leader    doubtAtNextWriter
//	it is any other node                                  doubtAtFollower
//
// The doubt is removed if a node that survives the failover returns the write, or if versions show
// that the next write built on it.
//
// A term is the time during which one node led, and is passed around as an index into f.keyTerms. A term is
// often recorded late, so its beginning has an earliest and a latest time. A position is the index of an
// event in the history, and a path is a way to read, such as a quorum read. The node number 0 means that
// the history does not name the node. recorded.Reaction is the time that nodes need to notice a change.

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
	// isAtSuccessor is set if later writes build on the state of the node that lacks the write. It
	// then does not help that other nodes still have the write.
	isAtSuccessor bool
}

func (d writeDoubt) isLongAtSuccessor() bool { return d.isAtSuccessor && d.missingFor >= longLag }

// isStrong reports whether the doubt stands even if the key was read on a linearizable path afterwards.
func (d writeDoubt) isStrong() bool { return d.level == appearsLost || d.isLongAtSuccessor() }

// classifyWrites adds each write of a possible loss that is in doubt to the result, as apparently lost
// or as unconfirmed. It adds nothing, and returns true, if some read shows that one of these writes
// was kept. Nodes apply writes in order, so one kept write is taken as evidence for all of them.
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
		if write.Outcome == histories.Happened && write.Precedes(l.read) {
			doubts = append(doubts, d)
		}
	}
	if len(doubts) == 0 {
		return false
	}
	last := doubts[len(doubts)-1]
	// A sum may lack just one addition, so only the most doubtful one is reported.
	if l.isCounter {
		doubts = []writeDoubt{slices.MaxFunc(doubts, func(a, b writeDoubt) int { return int(a.level - b.level) })}
	}
	// Two kinds of evidence can still remove or weaken the doubts: a later linearizable read, and versions.
	hasStrongDoubt := slices.ContainsFunc(doubts, writeDoubt.isStrong)
	if f.isReadLinearizablyAfter(l.read) && (!hasStrongDoubt || f.isCache(l.read.Path)) {
		return false
	}
	versionsFollow := f.nextVersionFollows(l, last)
	if versionsFollow && !last.isLongAtSuccessor() {
		return false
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
	return false
}

func (f *lossFinder) addApparentlyLost(l *possibleLoss, d writeDoubt) {
	f.result.Writes[d.write] = true
	if known := f.result.FirstLacked; known == nil || d.write.Invoked < known.Write.Invoked {
		f.result.FirstLacked = &LackedWrite{Write: d.write, Read: l.read, IsOfSum: l.isCounter}
	}
}

func (f *lossFinder) addUnconfirmed(l *possibleLoss, d writeDoubt) {
	if known := f.result.Unconfirmed; known == nil || d.write.Invoked < known.Write.Invoked {
		f.result.Unconfirmed = &LackedWrite{Write: d.write, Read: l.read, IsOfSum: l.isCounter}
	}
}

// doubtAbout rates one missing write, by the role of the node that lacks it.
func (f *lossFinder) doubtAbout(l *possibleLoss, write *histories.Operation) writeDoubt {
	if term := f.termAt(l.read); term >= 0 && f.keyTerms[term].Node == f.nodeOf(l.read) && f.wasAcceptedByEarlierLeader(l, write, term) {
		return f.doubtAtNewLeader(l, write, term)
	}
	if l.nextWrite != nil && l.nextWrite.Node == l.read.Node && write.Precedes(l.nextWrite) && f.mayLead(l.nextWrite) {
		return f.doubtAtNextWriter(l, write)
	}
	return f.doubtAtFollower(l, write)
}

// wasAcceptedByEarlierLeader reports whether a write was accepted by a predecessor of the term's leader:
// either before the term began, or by the deposed leader afterwards.
func (f *lossFinder) wasAcceptedByEarlierLeader(l *possibleLoss, write *histories.Operation, term int) bool {
	began := f.keyTerms[term].Began
	if write.Invoked < began.Position {
		// The node already led, but that was recorded late.
		isOwn := write.Node == l.read.Node && write.Return > began.Earliest
		return !isOwn
	}
	if term == 0 || write.Node == l.read.Node {
		return false
	}
	old := f.keyTerms[term-1]
	if old.Node != f.nodeOf(write) || (old.Resigned != nil && old.Resigned.Position < write.Invoked) {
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

// doubtAtNewLeader rates a write of an earlier leader that the leader of a term lacks.
func (f *lossFinder) doubtAtNewLeader(l *possibleLoss, write *histories.Operation, term int) writeDoubt {
	if next := term + 1; next < len(f.keyTerms) && f.keyTerms[next].Node == f.nodeOf(write) && !f.acknowledgedWriteBetween(l.read.Node, write.Completed, f.keyTerms[next].Began.Position) {
		return writeDoubt{} // the write's node became leader again before anything replaced the write
	}
	began := f.keyTerms[term].Began
	d := writeDoubt{level: unconfirmed, riskFrom: began.Position, missingFor: timeUntilRead(max(began.Latest, write.Return), l.read), isAtSuccessor: true}
	// A new leader that lacks the write only briefly may still be applying its log. But it cannot
	// have a write that a deposed or cut-off leader accepted alone.
	isOfDeposedLeader := f.onlyLeadersWrite && write.Invoked > began.Position
	if d.missingFor >= recorded.Reaction || isOfDeposedLeader || wasCutOff(f.History, f.faults, write) {
		d.level = appearsLost
	}
	return d
}

// doubtAtNextWriter rates a missing write if the node that lacks it accepted the next write. That
// node may be a new leader that the history does not record, or a follower that forwards writes.
// The write appears lost only if a fault hit the write's node and not this node.
func (f *lossFinder) doubtAtNextWriter(l *possibleLoss, write *histories.Operation) writeDoubt {
	total := timeUntilRead(write.Return, l.read)
	isSameNode := write.Node == l.read.Node
	d, isAtRisk := f.findRisk(l, write, l.nextWrite.Completed)
	switch {
	case isAtRisk && l.read.Node == 0:
		return f.doubtAtFollower(l, write)
	case isAtRisk && (!isSameNode || (d.fault != nil && d.fault.MayKill())):
		isUntimed := l.read.Call == histories.UnknownTime
		if d.missingFor >= recorded.Reaction || total >= noticeableLag || (isUntimed && d.riskFrom < l.read.Invoked) {
			d.level = unconfirmed
		}
		hitsOnlyWriter := d.fault != nil && d.fault.Hits(f.nodeOf(write)) && !d.fault.Hits(f.nodeOf(l.read))
		d.isAtSuccessor = hitsOnlyWriter && d.missingFor >= noticeableLag
		if d.isAtSuccessor && (d.missingFor >= longLag || wasAcknowledgedWhileCutOff(write, d.fault)) {
			d.level = appearsLost
		}
		return d
	case total < noticeableLag, isSameNode && total < longLag:
		return writeDoubt{}
	case f.firstFaultOn(f.nodeOf(l.read), write, l.read.Completed) != nil, !f.acknowledgedNextWritesToo(l.nextWrite):
		return writeDoubt{} // a fault explains the lag, or the node only forwards writes
	}
	return writeDoubt{level: unconfirmed, riskFrom: write.Invoked, missingFor: total, isAtSuccessor: total >= longLag}
}

// doubtAtFollower rates a missing write at a node that shows no sign of leading. Such a node may
// simply lag, so the write is at most unconfirmed.
func (f *lossFinder) doubtAtFollower(l *possibleLoss, write *histories.Operation) writeDoubt {
	d, isAtRisk := f.findRisk(l, write, l.read.Completed)
	if !isAtRisk {
		return writeDoubt{}
	}
	// A node that is cut off cannot replicate its writes, so even a brief absence counts.
	isStranded := d.fault != nil && d.fault.Hits(f.nodeOf(write)) && wasAcknowledgedWhileCutOff(write, d.fault)
	if d.missingFor < noticeableLag && !isStranded {
		return writeDoubt{}
	}
	// A fault of the follower itself explains why it lags.
	if own := f.firstFaultOn(f.nodeOf(l.read), write, l.read.Completed); own != nil && own.Hits(f.nodeOf(l.read)) {
		return writeDoubt{}
	}
	if l.nextWrite != nil && write.Node != 0 && l.nextWrite.Node == write.Node && d.fault != nil {
		mayHaveDroppedIt := d.fault.MayKill() || (wasAcknowledgedWhileCutOff(write, d.fault) && d.fault.Stop < l.nextWrite.Completed)
		if !mayHaveDroppedIt && f.termAt(write) == f.termAt(l.nextWrite) {
			return writeDoubt{} // the write's node kept its state, and accepted the next write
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
		return writeDoubt{}, false
	}
	// If the replaced leader lacks another node's write, the successor probably accepted that write
	// before its takeover was recorded. The takeover then did not put the write at risk.
	if next > 0 && l.read.Node != write.Node && f.keyTerms[next-1].Node == f.nodeOf(l.read) {
		return writeDoubt{}, false
	}
	began := f.keyTerms[next].Began
	return writeDoubt{riskFrom: began.Position, missingFor: timeUntilRead(began.Latest, l.read)}, true
}

// showsWriteWasKept reports whether a read that returned a doubted write removes the doubt. A read at
// another node does not if it came before the risk, or from inside the partition that caused the risk.
func (f *lossFinder) showsWriteWasKept(l *possibleLoss, d writeDoubt, read *histories.Operation) bool {
	write := d.write
	node := f.nodeOf(read)
	if read.Node == l.read.Node {
		// If a named node had the write before it lacked it, the node went back. setbacks.go handles that.
		return read.Node != 0 || read.Invoked > d.riskFrom
	}
	if read.Invoked < d.riskFrom || (d.fault != nil && d.fault.Traits.Any(histories.Cuts) && d.fault.Hits(node) && read.Invoked < d.fault.Stop) {
		return false
	}
	isWriter := read.Node == write.Node
	term := f.termAt(read)
	switch {
	case term > f.termAt(write) && f.keyTerms[term].Node == node:
		return true // a later leader has it
	case d.isAtSuccessor:
		return f.IsLinearizable[read.Path] && !isWriter && read.Invoked > l.read.Completed
	case isWriter:
		return l.nextWrite == nil && term == f.termAt(write) // nothing has replaced it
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
	first := sort.Search(len(f.faults), func(i int) bool { return f.faults[i].Reach > write.Invoked })
	for i := first; i < len(f.faults) && f.faults[i].Start < until; i++ {
		fault := &f.faults[i]
		takesOut := fault.MayKill() || fault.Traits.Any(histories.Cuts|histories.Pauses)
		if !takesOut || !fault.Acted() || fault.OfMessage() || fault.Stop < write.Invoked || (node != "" && !fault.MayHit(node)) {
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

// acknowledgedWriteBetween reports whether a node acknowledged a write to the key that began between two positions.
func (f *lossFinder) acknowledgedWriteBetween(node int16, from, to int32) bool {
	between := f.writes[f.countWritesBefore(min(from, to)):f.countWritesBefore(to)]
	return slices.ContainsFunc(between, func(write written.Entry) bool { return write.Node == node && write.Outcome == histories.Happened })
}

// acknowledgedNextWritesToo reports whether the node of a write also acknowledged the next few writes.
// That suggests a leader, and not one of several nodes that forward writes.
func (f *lossFinder) acknowledgedNextWritesToo(first *histories.Operation) bool {
	const maxWritesChecked = 10
	later := f.writes[f.countWritesBefore(first.Invoked):]
	return !slices.ContainsFunc(later[:min(maxWritesChecked, len(later))], func(write written.Entry) bool {
		return write.Outcome == histories.Happened && write.Node != first.Node
	})
}

func (f *lossFinder) nodeOf(op *histories.Operation) string { return f.History.Nodes[op.Node] }

// wasAcknowledgedWhileCutOff reports whether a write began and ended while a fault had cut off its targets.
func wasAcknowledgedWhileCutOff(write *histories.Operation, fault *recorded.Fault) bool {
	return fault.Traits.Any(histories.Cuts) && write.Invoked > fault.Start && write.Call >= fault.From+fault.Beginning && write.Completed < fault.Stop
}

// timeUntilRead returns the nanoseconds from a time to the start of a read, or 0 if either is unknown.
func timeUntilRead(from int64, read *histories.Operation) int64 {
	if from == histories.UnknownTime || read.Call == histories.UnknownTime {
		return 0
	}
	return read.Call - from
}
