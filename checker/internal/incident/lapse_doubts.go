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

// A node that lacks a write for noticeableLapse is not just replicating it. After longLapse, no election or replay of a
// log is a likely reason either.
const (
	noticeableLapse = int64(time.Second)
	longLapse       = int64(5 * time.Second)
)

type doubtLevel int

const (
	noDoubt     doubtLevel = iota
	unconfirmed            // lag is as likely as a loss
	appearsLost
)

// doubt is why a write of a lapse may be lost.
type doubt struct {
	write *histories.Operation
	level doubtLevel
	// since is the position from which the write was at risk, and lasted is for how long it was lacking after that.
	since  int32
	lasted int64
	// fault put it at risk. It may be nil.
	fault *recorded.Fault
	// isAtSuccessor is set if the key goes on from the node that lacks the write. Other nodes then do not help by having it.
	isAtSuccessor bool
}

func (d doubt) isLongAtSuccessor() bool { return d.isAtSuccessor && d.lasted >= longLapse }

func (d doubt) isClear() bool { return d.level == appearsLost || d.isLongAtSuccessor() }

// judge adds the writes of a lapse that are in doubt to the result. It reports whether a read has explained the lapse.
// A node applies writes in order, so one write that was kept speaks for the whole lapse.
func (f *lapseFinder) judge(l *lapse) (isExplained bool) {
	var doubts []doubt
	for n, write := range l.lacked {
		d := f.doubtAbout(l, write.Operation)
		if d.level == noDoubt {
			continue
		}
		d.write = write.Operation
		if slices.ContainsFunc(l.readsWith(n), func(read *histories.Operation) bool { return f.showsKept(l, d, read) }) {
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
		doubts = []doubt{slices.MaxFunc(doubts, func(a, b doubt) int { return int(a.level - b.level) })}
	}
	isClear := slices.ContainsFunc(doubts, doubt.isClear)
	if f.isReadLinearizablyAfter(l.read) && (!isClear || f.isCache(l.read.Path)) {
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

func (f *lapseFinder) addApparentlyLost(l *lapse, d doubt) {
	f.loss.Writes[d.write] = true
	if known := f.loss.FirstLacked; known == nil || d.write.Invoked < known.Write.Invoked {
		f.loss.FirstLacked = &LackedWrite{Write: d.write, Read: l.read, IsOfSum: l.isOfSum}
	}
}

func (f *lapseFinder) addUnconfirmed(l *lapse, d doubt) {
	if known := f.loss.Unconfirmed; known == nil || d.write.Invoked < known.Write.Invoked {
		f.loss.Unconfirmed = &LackedWrite{Write: d.write, Read: l.read, IsOfSum: l.isOfSum}
	}
}

func (f *lapseFinder) doubtAbout(l *lapse, write *histories.Operation) doubt {
	if term := f.termAt(l.read); term >= 0 && f.keyTerms[term].Node == f.nodeOf(l.read) && f.isOfEarlierLeader(l, write, term) {
		return f.doubtAtNewLeader(l, write, term)
	}
	if l.next != nil && l.next.Node == l.read.Node && write.Precedes(l.next) && f.mayLead(l.next) {
		return f.doubtAtNextWriter(l, write)
	}
	return f.doubtAtFollower(l, write)
}

// isOfEarlierLeader reports whether a write is from before a term, or from the leader that the term deposed.
func (f *lapseFinder) isOfEarlierLeader(l *lapse, write *histories.Operation, term int) bool {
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
func (f *lapseFinder) oldLeaderFollowsFrom(term int) int32 {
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

func (f *lapseFinder) doubtAtNewLeader(l *lapse, write *histories.Operation, term int) doubt {
	if next := term + 1; next < len(f.keyTerms) && f.keyTerms[next].Node == f.nodeOf(write) && !f.takesWrite(l.read.Node, write.Completed, f.keyTerms[next].Began.Position) {
		return doubt{} // the writer leads again before anything has replaced its write
	}
	began := f.keyTerms[term].Began
	d := doubt{level: unconfirmed, since: began.Position, lasted: timeBetween(max(began.Latest, write.Return), l.read), isAtSuccessor: true}
	// For a moment, a leader may only be applying its log. But it cannot have what a deposed leader took by itself.
	isOfDeposedLeader := f.onlyLeadersWrite && write.Invoked > began.Position
	if d.lasted >= recorded.Reaction || isOfDeposedLeader || wasCutOff(f.History, f.faults, write) {
		d.level = appearsLost
	}
	return d
}

func (f *lapseFinder) doubtAtNextWriter(l *lapse, write *histories.Operation) doubt {
	total := timeBetween(write.Return, l.read)
	isSameNode := write.Node == l.read.Node
	d, isAtRisk := f.findRisk(l, write, l.next.Completed)
	switch {
	case isAtRisk && l.read.Node == 0:
		return f.doubtAtFollower(l, write)
	case isAtRisk && (!isSameNode || (d.fault != nil && d.fault.MayKill())):
		isUntimed := l.read.Call == histories.UnknownTime
		if d.lasted >= recorded.Reaction || total >= noticeableLapse || (isUntimed && d.since < l.read.Invoked) {
			d.level = unconfirmed
		}
		hitsOnlyWriter := d.fault != nil && d.fault.Hits(f.nodeOf(write)) && !d.fault.Hits(f.nodeOf(l.read))
		d.isAtSuccessor = hitsOnlyWriter && d.lasted >= noticeableLapse
		if d.isAtSuccessor && (d.lasted >= longLapse || wasAcknowledgedInCut(write, d.fault)) {
			d.level = appearsLost
		}
		return d
	case total < noticeableLapse, isSameNode && total < longLapse:
		return doubt{}
	case f.faultOn(f.nodeOf(l.read), write, l.read.Completed) != nil, !f.takesAllWritesFrom(l.next):
		return doubt{} // a fault explains the lag, or the node only passes writes on as others do
	}
	return doubt{level: unconfirmed, since: write.Invoked, lasted: total, isAtSuccessor: total >= longLapse}
}

func (f *lapseFinder) doubtAtFollower(l *lapse, write *histories.Operation) doubt {
	d, isAtRisk := f.findRisk(l, write, l.read.Completed)
	if !isAtRisk {
		return doubt{}
	}
	// A node that is cut off is not replicating its writes, so there is nothing to wait for.
	isStranded := d.fault != nil && d.fault.Hits(f.nodeOf(write)) && wasAcknowledgedInCut(write, d.fault)
	if d.lasted < noticeableLapse && !isStranded {
		return doubt{}
	}
	if own := f.faultOn(f.nodeOf(l.read), write, l.read.Completed); own != nil && own.Hits(f.nodeOf(l.read)) {
		return doubt{}
	}
	if l.next != nil && write.Node != 0 && l.next.Node == write.Node && d.fault != nil {
		mayHaveDroppedIt := d.fault.MayKill() || (wasAcknowledgedInCut(write, d.fault) && d.fault.Stop < l.next.Completed)
		if !mayHaveDroppedIt && f.termAt(write) == f.termAt(l.next) {
			return doubt{} // the writer went on, and the follower got its next write
		}
	}
	d.level = unconfirmed
	return d
}

// findRisk returns the first event before a position that may have taken a write from the leader that had it: a fault
// on that leader, or its replacement. The level of the doubt is left to the caller.
func (f *lapseFinder) findRisk(l *lapse, write *histories.Operation, until int32) (d doubt, isAtRisk bool) {
	if fault := f.faultOn(f.holderOf(write), write, until); fault != nil {
		return doubt{since: max(fault.Start, write.Invoked), lasted: timeBetween(max(fault.From, write.Return), l.read), fault: fault}, true
	}
	next := f.termAt(write) + 1
	if next == len(f.keyTerms) || f.keyTerms[next].Began.Position > until || f.keyTerms[next].Node == f.nodeOf(write) {
		return doubt{}, false
	}
	// If the replaced leader lacks the write of another node, its successor made that write before it was noticed.
	if next > 0 && l.read.Node != write.Node && f.keyTerms[next-1].Node == f.nodeOf(l.read) {
		return doubt{}, false
	}
	began := f.keyTerms[next].Began
	return doubt{since: began.Position, lasted: timeBetween(began.Latest, l.read)}, true
}

// showsKept reports whether a read that returned a write ends the doubt about it.
func (f *lapseFinder) showsKept(l *lapse, d doubt, read *histories.Operation) bool {
	write := d.write
	node := f.nodeOf(read)
	if read.Node == l.read.Node {
		// If a named node had the write before, it went back, which is a matter for setbacks.go.
		return read.Node != 0 || read.Invoked > d.since
	}
	if read.Invoked < d.since || (d.fault != nil && d.fault.Traits.Any(histories.Cuts) && d.fault.Hits(node) && read.Invoked < d.fault.Stop) {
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
		return l.next == nil && term == f.termAt(write) // nothing has replaced it
	}
	return true
}

// isReadLinearizablyAfter reports whether a linearizable path read the key after a read. A write that was
// missing for more than a moment would have made that path stale.
func (f *lapseFinder) isReadLinearizablyAfter(stale *histories.Operation) bool {
	if !slices.Contains(f.IsLinearizable, true) {
		return false
	}
	return slices.ContainsFunc(f.readsAfter(stale.Completed), func(read written.Entry) bool { return f.IsLinearizable[read.Path] })
}

// isCache reports whether a node has answered on a path without a write that it had shown on a linearizable path.
// What such a path lacks says nothing about its node.
func (f *lapseFinder) isCache(path int16) bool {
	if f.caches == nil {
		f.caches = f.findCaches()
	}
	return f.caches[path]
}

func (f *lapseFinder) findCaches() []bool {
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
func (f *lapseFinder) faultOn(node string, write *histories.Operation, until int32) *recorded.Fault {
	first := sort.Search(len(f.faults), func(i int) bool { return f.faults[i].Reach > write.Invoked })
	for i := first; i < len(f.faults) && f.faults[i].Start < until; i++ {
		fault := &f.faults[i]
		takesOut := fault.MayKill() || fault.Traits.Any(histories.Cuts|histories.Pauses)
		if !takesOut || !fault.Acted() || fault.OfMessage() || fault.Stop < write.Invoked || (node != "" && !fault.MayHit(node)) {
			continue
		}
		// The restart after a kill may not be recorded.
		hasRestarted := fault.MayKill() && node == f.nodeOf(write) && write.Call-fault.From > longLapse
		if !hasRestarted {
			return fault
		}
	}
	return nil
}

// holderOf returns the node on which a write depends. That is the leader if the write's own node only passed it on.
func (f *lapseFinder) holderOf(write *histories.Operation) string {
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
func (f *lapseFinder) termAt(op *histories.Operation) int {
	begun := begunBy(f.keyTerms, op.Invoked)
	if begun < len(f.keyTerms) && f.keyTerms[begun].Node == f.nodeOf(op) && f.keyTerms[begun].Began.Earliest < op.Call {
		return begun
	}
	return begun - 1
}

// mayLead reports whether the recorded leaders allow that the node of a write led. A term may be recorded late.
func (f *lapseFinder) mayLead(write *histories.Operation) bool {
	term := f.termAt(write)
	if term < 0 || write.Node == 0 || f.onlyLeadersWrite {
		return true
	}
	return slices.ContainsFunc(f.keyTerms[term:min(term+2, len(f.keyTerms))], func(t histories.Term) bool { return t.Node == f.nodeOf(write) })
}

// takesWrite reports whether a node acknowledged a write to the key that began between two positions.
func (f *lapseFinder) takesWrite(node int16, from, to int32) bool {
	between := f.writes[f.writesBefore(min(from, to)):f.writesBefore(to)]
	return slices.ContainsFunc(between, func(write written.Entry) bool { return write.Node == node && write.Outcome == histories.Happened })
}

// takesAllWritesFrom reports whether the node of a write also took the next few writes, as only a leader would.
func (f *lapseFinder) takesAllWritesFrom(first *histories.Operation) bool {
	const fewWrites = 10
	later := f.writes[f.writesBefore(first.Invoked):]
	return !slices.ContainsFunc(later[:min(fewWrites, len(later))], func(write written.Entry) bool {
		return write.Outcome == histories.Happened && write.Node != first.Node
	})
}

func (f *lapseFinder) nodeOf(op *histories.Operation) string { return f.History.Nodes[op.Node] }

// wasAcknowledgedInCut reports whether a write began and ended while a fault had cut off its targets.
func wasAcknowledgedInCut(write *histories.Operation, fault *recorded.Fault) bool {
	return fault.Traits.Any(histories.Cuts) && write.Invoked > fault.Start && write.Call >= fault.From+fault.Beginning && write.Completed < fault.Stop
}

// timeBetween returns how long after a time a read began. It returns 0 if either time is unknown.
func timeBetween(from int64, read *histories.Operation) int64 {
	if from == histories.UnknownTime || read.Call == histories.UnknownTime {
		return 0
	}
	return read.Call - from
}
