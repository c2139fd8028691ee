package incident

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file tells replication lag from data loss. Its input is a possibleLoss: a read that lacks
// acknowledged writes, which the read's node never returns later either. For example:
//
//	write 2 at n1    we call n1 the writer
//	n1 is killed     this puts the write at risk
//	read 1 at n2     we call n2 the reader
//	write 3 at n2    the next write
//
// The history proves no loss here, so the rules are heuristics. A doubt, in this file, is the
// suspicion that a write is lost. Such doubts produce warnings, and never change whether a required
// consistency level was met. classifyWrites takes a possibleLoss through three steps:
//
//  1. doubtAbout (loss_rating.go) rates how likely it is that each missing write is lost.
//  2. showsWriteWasKept drops the doubt if some other read shows that the write survived.
//  3. reportDoubts drops or weakens the doubt if a later linearizable read or a version speaks
//     against a loss, and records the doubts that remain.

// A node that lacks a write for noticeableLag is slower than normal replication. After longLag, an
// election or the replay of a log is not a likely reason either. Both values are judgements: lower
// ones warn of more healthy runs, and higher ones overlook more losses.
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
	// riskFrom is the position in the history from which the write could have been lost, for example
	// because its leader was killed.
	riskFrom int32
	// missingFor is the time from that event to the read that lacked the write, in nanoseconds.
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

// classifyWrites decides which writes of a possible loss to report, and adds them to f.result as
// apparently lost or as unconfirmed.
//
// It returns true, and adds nothing, if some read shows that one of the doubted writes was kept.
// Nodes apply writes in order, so one kept write is taken as evidence for all of them.
func (f *lossFinder) classifyWrites(l *possibleLoss) (isExplained bool) {
	var doubts []writeDoubt
	for n, write := range l.lacked {
		d := f.doubtAbout(l, write.Operation)
		if d.level == noDoubt {
			continue
		}
		d.write = write.Operation
		// readsWith returns the reads, at any node, which show that their node had this write.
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

// showsWriteWasKept takes a read that returned a doubted write, and reports whether that read removes
// the doubt. Usually it does so by showing that the write survived the event which put it at risk.
//
// In the example at the top of this file, a read of 2 at n3 after the kill would remove the doubt,
// unless n2 has become the leader. A read of 2 at n1 before the kill would not.
func (f *lossFinder) showsWriteWasKept(l *possibleLoss, d writeDoubt, read *histories.Operation) bool {
	write := d.write
	node := f.nodeOf(read)
	if read.Node == l.read.Node {
		// The reader itself returned the write, and later went back to an older value.
		// lastingSetbacks judges such cases, so the doubt is dropped here. If the history names no
		// nodes (Node is 0), the two reads may be from different nodes. The read then counts only if
		// it came after the write was put at risk.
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
		// The reader is the new leader, and lacks the write. Only a later linearizable read outweighs
		// that. A read at the writer does not count, since the writer may be a deposed leader.
		return f.IsLinearizable[read.Path] && !isWriter && read.Invoked > l.read.Completed
	case isWriter:
		// The writer's own copy counts only while no later write or leader can have replaced it.
		return l.nextWrite == nil && term == f.termAt(write)
	}
	return true
}

// isReadLinearizablyAfter reports whether the key was read on a linearizable read path after a stale
// read. That speaks against a loss: the later read would have lacked a lost write too, and its path
// would then not be linearizable.
func (f *lossFinder) isReadLinearizablyAfter(stale *histories.Operation) bool {
	if !slices.Contains(f.IsLinearizable, true) {
		return false
	}
	return slices.ContainsFunc(f.readsAfter(stale.Completed), func(read written.Entry) bool { return f.IsLinearizable[read.Path] })
}

// isCache reports whether a read path behaves like a cache. For example, n1 returns 2 on a linearizable
// path, and afterwards returns the older 1 on this path. So a write that is missing on this path may
// still be on the node.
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
			// The same node has already answered a linearizable read, fresh. missed is the first
			// operation to show a newer value than this read returned. If missed is fresh itself, or
			// precedes it, then the node had the newer value, and this path returned an older one.
			missed := f.Index.FirstMissed(read)
			caches[read.Path] = missed != nil && (missed == fresh || missed.Precedes(fresh))
		}
	}
	return caches
}

func (f *lossFinder) nodeOf(op *histories.Operation) string { return f.History.Nodes[op.Node] }
