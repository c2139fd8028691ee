package incident

import (
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A lapse is ordinary lag as long as the node that has a write goes on leading. Otherwise the write is in doubt, and
// how much depends on the node that lacks it:
//
//	it has become the leader                            doubtAtNewLeader
//	it takes the next write, so it may be the leader    doubtAtNextWriter
//	it is any other node                                doubtAtFollower
//
// A doubt ends if a node that outlasts the change returns the write, or if versions show that the next write built on it.

// A node that lacks a write for noticeableLag is not just replicating it. After longLag, no election or replay of a
// log is a likely reason either.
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

// writeDoubt is why a write of a lapse may be lost.
type writeDoubt struct {
	write *histories.Operation
	level doubtLevel
	// riskFrom is the position from which the write was at risk, and lasted is for how long it was lacking after that.
	riskFrom   int32
	missingFor int64
	// fault put it at risk. It may be nil.
	fault *recorded.Fault
	// isAtSuccessor is set if the key goes on from the node that lacks the write. Other nodes then do not help by having it.
	isAtSuccessor bool
}

func (d writeDoubt) isLongAtSuccessor() bool { return d.isAtSuccessor && d.missingFor >= longLag }

func (d writeDoubt) isStrong() bool { return d.level == appearsLost || d.isLongAtSuccessor() }

// classifyWrites adds the writes of a lapse that are in doubt to the result. It reports whether a read has explained the lapse.
// A node applies writes in order, so one write that was kept speaks for the whole lapse.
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
	if l.isOfSum {
		doubts = []writeDoubt{slices.MaxFunc(doubts, func(a, b writeDoubt) int { return int(a.level - b.level) })}
	}
	hasStrongDoubt := slices.ContainsFunc(doubts, writeDoubt.isStrong)
	if f.isReadLinearizablyAfter(l.read) && (!hasStrongDoubt || f.isCache(l.read.Path)) {
		return false
	}
	versionsFollow := f.nextVersionFollows(l, last)
	if versionsFollow && !last.isLongAtSuccessor() {
		return false
	}
	for _, d := range doubts {
		// The store behind a controller may still have a change of leader that no node shows.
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
		f.result.FirstLacked = &LackedWrite{Write: d.write, Read: l.read, IsOfSum: l.isOfSum}
	}
}

func (f *lossFinder) addUnconfirmed(l *possibleLoss, d writeDoubt) {
	if known := f.result.Unconfirmed; known == nil || d.write.Invoked < known.Write.Invoked {
		f.result.Unconfirmed = &LackedWrite{Write: d.write, Read: l.read, IsOfSum: l.isOfSum}
	}
}

func (f *lossFinder) doubtAbout(l *possibleLoss, write *histories.Operation) writeDoubt {
	if term := f.termAt(l.read); term >= 0 && f.keyTerms[term].Node == f.nodeOf(l.read) && f.isOfEarlierLeader(l, write, term) {
		return f.doubtAtNewLeader(l, write, term)
	}
	if l.nextWrite != nil && l.nextWrite.Node == l.read.Node && write.Precedes(l.nextWrite) && f.mayLead(l.nextWrite) {
		return f.doubtAtNextWriter(l, write)
	}
	return f.doubtAtFollower(l, write)
}

// isOfEarlierLeader reports whether a write is from before a term, or from the leader that the term deposed.
func (f *lossFinder) isOfEarlierLeader(l *possibleLoss, write *histories.Operation, term int) bool {
	began := f.keyTerms[term].Began
	if write.Invoked < began.Position {
		isOwn := write.Node == l.read.Node && write.Return > began.Earliest // the term was noticed late
		return !isOwn
	}
	if term == 0 || write.Node == l.read.Node {
		return false
	}
	old := f.keyTerms[term-1]
	if old.Node != f.nodeOf(write) || (old.Resigned != nil && old.Resigned.Position < write.Invoked) {
		return false
	}
	// An old leader that has become a follower may pass a write on, and acknowledge it just before the leader applies it.
	return f.onlyLeadersWrite || write.Invoked < f.oldLeaderFollowsFrom(term)
}

// oldLeaderFollowsFrom returns where the leader before a term first returned a write that another node took in that term
// or later. It returns histories.Open if it never did.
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

func (f *lossFinder) doubtAtNewLeader(l *possibleLoss, write *histories.Operation, term int) writeDoubt {
	if next := term + 1; next < len(f.keyTerms) && f.keyTerms[next].Node == f.nodeOf(write) && !f.takesWrite(l.read.Node, write.Completed, f.keyTerms[next].Began.Position) {
		return writeDoubt{} // the writer leads again before anything has replaced its write
	}
	began := f.keyTerms[term].Began
	d := writeDoubt{level: unconfirmed, riskFrom: began.Position, missingFor: timeUntilRead(max(began.Latest, write.Return), l.read), isAtSuccessor: true}
	// For a moment, a leader may only be applying its log. But it cannot have what a deposed leader took by itself.
	isOfDeposedLeader := f.onlyLeadersWrite && write.Invoked > began.Position
	if d.missingFor >= recorded.Reaction || isOfDeposedLeader || wasCutOff(f.History, f.faults, write) {
		d.level = appearsLost
	}
	return d
}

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
		if d.isAtSuccessor && (d.missingFor >= longLag || wasAcknowledgedInCut(write, d.fault)) {
			d.level = appearsLost
		}
		return d
	case total < noticeableLag, isSameNode && total < longLag:
		return writeDoubt{}
	case f.faultOn(f.nodeOf(l.read), write, l.read.Completed) != nil, !f.takesAllWritesFrom(l.nextWrite):
		return writeDoubt{} // a fault explains the lag, or the node only passes writes on as others do
	}
	return writeDoubt{level: unconfirmed, riskFrom: write.Invoked, missingFor: total, isAtSuccessor: total >= longLag}
}

func (f *lossFinder) doubtAtFollower(l *possibleLoss, write *histories.Operation) writeDoubt {
	d, isAtRisk := f.findRisk(l, write, l.read.Completed)
	if !isAtRisk {
		return writeDoubt{}
	}
	// A node that is cut off is not replicating its writes, so there is nothing to wait for.
	isStranded := d.fault != nil && d.fault.Hits(f.nodeOf(write)) && wasAcknowledgedInCut(write, d.fault)
	if d.missingFor < noticeableLag && !isStranded {
		return writeDoubt{}
	}
	if own := f.faultOn(f.nodeOf(l.read), write, l.read.Completed); own != nil && own.Hits(f.nodeOf(l.read)) {
		return writeDoubt{}
	}
	if l.nextWrite != nil && write.Node != 0 && l.nextWrite.Node == write.Node && d.fault != nil {
		mayHaveDroppedIt := d.fault.MayKill() || (wasAcknowledgedInCut(write, d.fault) && d.fault.Stop < l.nextWrite.Completed)
		if !mayHaveDroppedIt && f.termAt(write) == f.termAt(l.nextWrite) {
			return writeDoubt{} // the writer went on, and the follower got its next write
		}
	}
	d.level = unconfirmed
	return d
}

// findRisk returns the first event before a position that may have taken a write from the leader that had it: a fault
// on that leader, or its replacement. The level of the doubt is left to the caller.
func (f *lossFinder) findRisk(l *possibleLoss, write *histories.Operation, until int32) (d writeDoubt, isAtRisk bool) {
	if fault := f.faultOn(f.nodeHoldingWrite(write), write, until); fault != nil {
		return writeDoubt{riskFrom: max(fault.Start, write.Invoked), missingFor: timeUntilRead(max(fault.From, write.Return), l.read), fault: fault}, true
	}
	next := f.termAt(write) + 1
	if next == len(f.keyTerms) || f.keyTerms[next].Began.Position > until || f.keyTerms[next].Node == f.nodeOf(write) {
		return writeDoubt{}, false
	}
	// If the replaced leader lacks the write of another node, its successor made that write before it was noticed.
	if next > 0 && l.read.Node != write.Node && f.keyTerms[next-1].Node == f.nodeOf(l.read) {
		return writeDoubt{}, false
	}
	began := f.keyTerms[next].Began
	return writeDoubt{riskFrom: began.Position, missingFor: timeUntilRead(began.Latest, l.read)}, true
}

// showsWriteWasKept reports whether a read that returned a write ends the doubt about it.
func (f *lossFinder) showsWriteWasKept(l *possibleLoss, d writeDoubt, read *histories.Operation) bool {
	write := d.write
	node := f.nodeOf(read)
	if read.Node == l.read.Node {
		// If a named node had the write before, it went back, which is a matter for setbacks.go.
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

// isReadLinearizablyAfter reports whether a linearizable path read the key after a read. A write that was
// missing for more than a moment would have made that path stale.
func (f *lossFinder) isReadLinearizablyAfter(stale *histories.Operation) bool {
	if !slices.Contains(f.IsLinearizable, true) {
		return false
	}
	return slices.ContainsFunc(f.readsAfter(stale.Completed), func(read written.Entry) bool { return f.IsLinearizable[read.Path] })
}

// isCache reports whether a node has answered on a path without a write that it had shown on a linearizable path.
// What such a path lacks says nothing about its node.
func (f *lossFinder) isCache(path int16) bool {
	if f.isCacheByPath == nil {
		f.isCacheByPath = f.findCaches()
	}
	return f.isCacheByPath[path]
}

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

// faultOn returns the first fault that may have taken a node out of the cluster between a write and a position, or nil.
// The empty name stands for any node.
func (f *lossFinder) faultOn(node string, write *histories.Operation, until int32) *recorded.Fault {
	first := sort.Search(len(f.faults), func(i int) bool { return f.faults[i].Reach > write.Invoked })
	for i := first; i < len(f.faults) && f.faults[i].Start < until; i++ {
		fault := &f.faults[i]
		takesOut := fault.MayKill() || fault.Traits.Any(histories.Cuts|histories.Pauses)
		if !takesOut || !fault.Acted() || fault.OfMessage() || fault.Stop < write.Invoked || (node != "" && !fault.MayHit(node)) {
			continue
		}
		// The restart after a kill may not be recorded.
		hasRestarted := fault.MayKill() && node == f.nodeOf(write) && write.Call-fault.From > longLag
		if !hasRestarted {
			return fault
		}
	}
	return nil
}

// nodeHoldingWrite returns the node on which a write depends. That is the leader if the write's own node only passed it on.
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

// termAt returns the index of the key's last term that was recorded before an operation began, or -1. It returns the next
// term instead if that is the term of the operation's own node, and was only noticed late.
func (f *lossFinder) termAt(op *histories.Operation) int {
	begun := countTermsBegunBy(f.keyTerms, op.Invoked)
	if begun < len(f.keyTerms) && f.keyTerms[begun].Node == f.nodeOf(op) && f.keyTerms[begun].Began.Earliest < op.Call {
		return begun
	}
	return begun - 1
}

// mayLead reports whether the recorded leaders allow that the node of a write led. A term may be recorded late.
func (f *lossFinder) mayLead(write *histories.Operation) bool {
	term := f.termAt(write)
	if term < 0 || write.Node == 0 || f.onlyLeadersWrite {
		return true
	}
	return slices.ContainsFunc(f.keyTerms[term:min(term+2, len(f.keyTerms))], func(t histories.Term) bool { return t.Node == f.nodeOf(write) })
}

// takesWrite reports whether a node acknowledged a write to the key that began between two positions.
func (f *lossFinder) takesWrite(node int16, from, to int32) bool {
	between := f.writes[f.countWritesBefore(min(from, to)):f.countWritesBefore(to)]
	return slices.ContainsFunc(between, func(write written.Entry) bool { return write.Node == node && write.Outcome == histories.Happened })
}

// takesAllWritesFrom reports whether the node of a write also took the next few writes, as only a leader would.
func (f *lossFinder) takesAllWritesFrom(first *histories.Operation) bool {
	const maxWritesChecked = 10
	later := f.writes[f.countWritesBefore(first.Invoked):]
	return !slices.ContainsFunc(later[:min(maxWritesChecked, len(later))], func(write written.Entry) bool {
		return write.Outcome == histories.Happened && write.Node != first.Node
	})
}

func (f *lossFinder) nodeOf(op *histories.Operation) string { return f.History.Nodes[op.Node] }

// wasAcknowledgedInCut reports whether a write began and ended while a fault had cut off its targets.
func wasAcknowledgedInCut(write *histories.Operation, fault *recorded.Fault) bool {
	return fault.Traits.Any(histories.Cuts) && write.Invoked > fault.Start && write.Call >= fault.From+fault.Beginning && write.Completed < fault.Stop
}

// timeUntilRead returns how long after a time a read began. It returns 0 if either time is unknown.
func timeUntilRead(from int64, read *histories.Operation) int64 {
	if from == histories.UnknownTime || read.Call == histories.UnknownTime {
		return 0
	}
	return read.Call - from
}
