package verify

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// An answer is late if its node had been replaced, had not resigned, and did not answer as a follower. The events that
// show this are looked up, so a pass need not cite them. Each late answer needs an assumption that the pass names, and
// that fits the history of the node.

// The assumptions that can clear a late answer.
const (
	returnsFollowing = "returns-following"
	upToDateFollows  = "up-to-date-follows"
	rightfulWrites   = "rightful-writes"
)

// UpToDateAnswer cites a read at an old leader that returned a write of a later leader.
type UpToDateAnswer struct{ Read, Write int32 }

// OverlapClaim is what a verdict says about overlaps.
type OverlapClaim struct {
	// Longest is the shortest limit that holds.
	Longest time.Duration
	// NamedBelow says for each assumption below which limit a pass names it.
	NamedBelow map[string]time.Duration
}

// OldLeaders has what happened to each tenure after its term.
type OldLeaders struct {
	*Leaders
	all []*oldLeader
	// missed has 1 + StaleRead.Missed for each stale read, and 0 for other operations. It is empty if none is stale.
	missed []int32
}

// oldLeader is what happened to one tenure. Its int32 fields are positions, or Open for what never happened.
type oldLeader struct {
	*tenure
	// firstWrite first showed a write that is surely under a later leader. It may be nil.
	firstWrite *histories.Operation
	// replaced is the takeover, or firstWrite if that came earlier.
	replaced int32
	// wentDown is when the node was killed or refused a request, and upToDate when it returned a later leader's write.
	wentDown, upToDate int32
	// claimedUntil is the time of its last claim, and partition what cut it off at the takeover, or nil.
	claimedUntil int64
	partition    *histories.FaultSpan
}

// Replaced returns the old leaders. NoStaleLeader needs all stale reads, and OverlapsWithin uses the ones it is given.
func (l *Leaders) Replaced(stale []StaleRead, cited []UpToDateAnswer) *OldLeaders {
	o := &OldLeaders{Leaders: l}
	if len(stale) > 0 {
		o.missed = make([]int32, len(l.h.Operations))
	}
	for _, s := range stale {
		o.missed[s.Read] = 1 + s.Missed
	}
	citedAt := map[int16][]UpToDateAnswer{} // by the node that answered
	for _, c := range cited {
		if l.hasOperations(c.Read, c.Write) {
			node := l.h.Operations[c.Read].Node
			citedAt[node] = append(citedAt[node], c)
		}
	}
	for _, t := range l.tenures {
		o.all = append(o.all, o.oldLeaderOf(t, citedAt[t.node]))
	}
	return o
}

// NoStaleLeader confirms that no deposed leader served a stale read, under the named assumptions.
func (l *OldLeaders) NoStaleLeader(named []string) error {
	named = slices.Concat(named, l.h.Guarantees())
	for _, old := range l.all {
		for i, end := l.sentBetween(old.from, old.until()); i < end && l.missed != nil; i++ {
			read := &l.h.Operations[i]
			if l.missed[i] == 0 || !l.isLate(old, read) || old.hadResignedAt(read.Call) {
				continue
			}
			// The history does not show the node's role, so only an assumption can clear the read.
			isRestarted := old.wentDown < read.Completed && slices.Contains(named, returnsFollowing)
			isUpToDate := old.upToDate <= read.Completed && slices.Contains(named, upToDateFollows)
			isAssumedFollower := isRestarted || isUpToDate
			if l.stillHadRole(old, read) || !isAssumedFollower {
				return fmt.Errorf("nothing shows that %s had stepped down when it served the stale read of event %d", old.election.Node, read.Completed)
			}
		}
	}
	return nil
}

// OverlapsWithin confirms that no old leader answered as leader for longer after the first write under a later leader
// than is claimed, and that each that did answer as leader was then seen to stop.
func (l *OldLeaders) OverlapsWithin(claim OverlapClaim) error {
	// namedBelow is the overlap up to which the pass admits that it rests on an assumption. What the history guarantees
	// need not be named.
	namedBelow := time.Duration(0)
	for _, name := range []string{returnsFollowing, upToDateFollows, rightfulWrites} {
		namedBelow = max(namedBelow, claim.NamedBelow[name])
		if slices.Contains(l.h.Guarantees(), name) {
			namedBelow = time.Duration(histories.OpenTime)
		}
	}
	for _, old := range l.all {
		var lastAsLeader *histories.Operation
		for i, end := l.sentBetween(old.from, old.until()); i < end && old.firstWrite != nil; i++ {
			op := &l.h.Operations[i]
			if !l.isLate(old, op) || op.Return <= old.firstWrite.Return || old.hadResignedAt(op.Return) {
				continue
			}
			overlap := time.Duration(op.Return - old.firstWrite.Return - roundingOfClaims)
			mayBeFollowers := l.mayHaveSteppedDown(old, i)
			isClearedByAssumption := mayBeFollowers && overlap <= namedBelow
			if isClearedByAssumption || old.wasInterrupted(op) {
				continue
			}
			if overlap > claim.Longest {
				return fmt.Errorf("%s may have answered as leader %v after the first write under a later leader, in event %d", old.election.Node, overlap.Round(time.Millisecond), op.Completed)
			}
			if !mayBeFollowers {
				lastAsLeader = op
			}
		}
		if lastAsLeader != nil && !l.wasSeenToStop(old, lastAsLeader) {
			return fmt.Errorf("%s was not seen to stop by itself after event %d", old.election.Node, lastAsLeader.Completed)
		}
	}
	return nil
}

// oldLeaderOf finds out what happened to a tenure. cited has the citations of reads at its node.
func (l *OldLeaders) oldLeaderOf(t *tenure, cited []UpToDateAnswer) *oldLeader {
	old := &oldLeader{tenure: t, replaced: t.successor.At.Position, wentDown: histories.Open, upToDate: histories.Open}
	old.partition = t.faultAtTakeover(histories.Cuts)
	old.firstWrite = l.firstWriteAfter(t.term)
	if old.firstWrite != nil {
		old.replaced = min(old.replaced, old.firstWrite.Completed)
	}
	old.claimedUntil = t.lastClaim()
	// A node that serves after its restart, and then resigns, did not come back as a follower.
	resignsAfterRestart := t.resignation != nil && !t.resignation.Dated && len(t.claims) == 0
	if kill := t.firstKill(); kill != nil && !resignsAfterRestart {
		old.wentDown = kill.Start
	}
	for i, end := l.sentBetween(t.from, t.until()); i < end && l.h.Operations[i].Invoked < old.wentDown; i++ {
		op := &l.h.Operations[i]
		isRefusal := op.Node == t.node && op.Outcome == histories.Failed && !op.Declined
		// A node that is cut off may refuse requests, and still take itself for the leader.
		if isRefusal && t.mayBeOverAt(op, l.h) && !old.wasCutOffAt(op) {
			old.wentDown = min(old.wentDown, op.Completed)
		}
	}
	for _, c := range cited {
		if completed := l.h.Operations[c.Read].Completed; completed < old.upToDate && l.returnsLaterWrite(t, c) {
			old.upToDate = completed
		}
	}
	return old
}

// firstWriteAfter returns the first operation to show a write that is surely under a later leader than t, or nil. That
// is the acknowledged write, or a read of its value. A write at the successor counts even before the takeover is
// recorded, if a fault kept it from the old leader.
func (l *Leaders) firstWriteAfter(t *term) (first *histories.Operation) {
	separatedFrom := histories.OpenTime
	if f := t.faultAtTakeover(histories.Cuts | histories.Pauses | histories.Kills); f != nil {
		separatedFrom = f.From + f.Beginning + reactionTime
	}
	type keyAndValue struct {
		key   int32
		value histories.Datum
	}
	isLaterValue := map[keyAndValue]bool{}
	until := histories.Open
	if t.reelection != nil {
		until = t.reelection.At.Position
	}
	for i, end := l.sentBetween(t.election.At.Position, until); i < end && l.h.Operations[i].Invoked < until; i++ {
		op := &l.h.Operations[i]
		isAfterTakeover := op.Completed > t.successor.At.Position
		mayFollowTakeover := !t.successor.Dated || op.Return > t.successor.At.Earliest
		isAtSuccessor := op.Return > separatedFrom && mayFollowTakeover && l.h.Nodes[op.Node] == t.successor.Node
		isUnderLaterLeader := (isAfterTakeover || isAtSuccessor) && op.Node != t.node
		if !isUnderLaterLeader || op.Outcome == histories.Failed || !l.isLedBy(op, t) {
			continue
		}
		isWrite := l.of(op) == writeService && !l.mayBeAtOlderLeader(op, t)
		// A write that was sent earlier may still have been committed by the old leader.
		wasSentTooLateForOldLeader := op.Invoked > t.successor.At.Position || op.Call > separatedFrom
		if isWrite && op.F == histories.Write && wasSentTooLateForOldLeader {
			isLaterValue[keyAndValue{op.Key, op.Argument}] = true
		}
		// A read may show such a write before it is acknowledged, unless an older write had the same value.
		returnsLaterValue := op.F == histories.Read && isAfterTakeover && isLaterValue[keyAndValue{op.Key, op.Result}]
		showsWrite := isWrite || (returnsLaterValue && !l.wasWrittenBefore(op, t))
		if showsWrite && wasAnswered(op) && op.Completed < until {
			first = op
			until = op.Completed
		}
	}
	return first
}

// wasWrittenBefore reports whether the value that a read returned was also written before the takeover that ended t.
func (l *Leaders) wasWrittenBefore(read *histories.Operation, t *term) bool {
	_, end := l.sentBetween(0, t.successor.At.Position)
	return slices.ContainsFunc(l.h.Operations[:end], func(op histories.Operation) bool {
		mayHaveWritten := op.F != histories.Read && op.Outcome != histories.Failed
		return mayHaveWritten && op.Key == read.Key && valueLeftBy(&op) == read.Result
	})
}

// mayBeAtOlderLeader reports whether a write went to a node that seems to have kept the role from a term before t.
func (l *Leaders) mayBeAtOlderLeader(write *histories.Operation, t *term) bool {
	// Keep the tenures of the write's node that began before t, and had not ended when the write was sent.
	all := l.tenuresOf[nodeAndKey{write.Node, t.election.Key}]
	all = all[:sort.Search(len(all), func(i int) bool { return all[i].election.At.Position >= t.election.At.Position })]
	all = all[sort.Search(len(all), func(i int) bool { return all[i].until() > write.Invoked }):]
	return slices.ContainsFunc(all, func(older *tenure) bool {
		return older.resignation != nil || len(older.claims) > 0 || l.leaderOnly.Writes
	})
}

// returnsLaterWrite reports whether a citation fits a tenure. A stale read has not returned the write that it lacks.
func (l *OldLeaders) returnsLaterWrite(t *tenure, cited UpToDateAnswer) bool {
	read := &l.h.Operations[cited.Read]
	write := &l.h.Operations[cited.Write]
	if write.Node == t.node || !t.mayBeOverAt(read, l.h) || !t.mayBeOverAt(write, l.h) {
		return false
	}
	return l.missedElsewhere(cited.Read) != write && l.mayHaveReturned(read, write) && !l.mayBeOwnDelete(read, write)
}

// mayBeOwnDelete reports whether the node of a read that found nothing had itself deleted the key since another write.
func (l *Leaders) mayBeOwnDelete(read, since *histories.Operation) bool {
	first, end := l.sentBetween(since.Invoked, read.Invoked)
	if read.Result != nilDatum || first >= end {
		return false
	}
	return slices.ContainsFunc(l.h.Operations[first:end], func(op histories.Operation) bool {
		isSameCopy := op.Node == read.Node && op.Key == read.Key
		return isSameCopy && l.h.Functions[op.F] == "delete" && wasAnswered(&op)
	})
}

// missedElsewhere returns the operation at another node that makes a read stale, or nil.
func (l *OldLeaders) missedElsewhere(read int32) *histories.Operation {
	if l.missed == nil || l.missed[read] == 0 || l.h.Operations[l.missed[read]-1].Node == l.h.Operations[read].Node {
		return nil
	}
	return &l.h.Operations[l.missed[read]-1]
}

// isLate reports whether the node of a tenure answered an operation after it had been replaced, and not as a follower.
func (l *Leaders) isLate(old *oldLeader, op *histories.Operation) bool {
	if op.Node != old.node || op.Completed <= old.replaced {
		return false
	}
	if !op.IsAnswered() || op.Return == histories.OpenTime {
		return false
	}
	// A claim between a resignation and an election may be about that election.
	isEarlyClaim := old.isResumed() && old.resignation == nil && old.reelection != nil
	return !isEarlyClaim && l.isLedBy(op, old.term) && l.h.RoleAnswerOf(op).Role != histories.FollowerRole
}

func (t *tenure) hadResignedAt(at int64) bool {
	return t.resignation != nil && t.resignation.At.Latest <= at
}

// stillHadRole reports whether the history shows that an old leader served an operation as leader.
func (l *Leaders) stillHadRole(old *oldLeader, op *histories.Operation) bool {
	claimedLater := old.claimedUntil > op.Return
	resignedLater := old.resignation != nil && old.resignation.Dated && old.resignation.At.Earliest > op.Return
	if claimedLater || resignedLater {
		return true
	}
	// An answer as leader shows the old role only if the node cannot have been elected again.
	return l.isLeadersAnswer(op) && !old.mayLeadAgainAt(op.Return)
}

// mayHaveSteppedDown reports whether an old leader may have given a late answer as a follower, or as the rightful
// leader of a later term.
func (l *OldLeaders) mayHaveSteppedDown(old *oldLeader, answer int32) bool {
	op := &l.h.Operations[answer]
	switch {
	case l.stillHadRole(old, op):
		return false
	case old.wentDown < op.Completed || old.upToDate <= op.Completed:
		return true
	case old.wasCutOffAt(op): // it cannot have followed anybody, but it may have been elected again
		return old.reelection != nil && op.Return >= old.reelection.At.Earliest-electionTime
	}
	// Nothing tells its role, so it counts as a leader only if it missed what another node had.
	return l.missedElsewhere(answer) == nil
}

// wasCutOffAt reports whether the partition at the takeover was in force when an operation returned.
func (old *oldLeader) wasCutOffAt(op *histories.Operation) bool {
	f := old.partition
	return f != nil && f.Start < op.Completed && op.Return < f.To-f.Healing
}

// wasInterrupted reports whether a pause or a kill may have delayed an answer that was served in time.
func (t *term) wasInterrupted(op *histories.Operation) bool {
	return slices.ContainsFunc(t.faults, func(f histories.FaultSpan) bool {
		return f.Traits.Any(killingTraits|histories.Pauses) && op.Call <= f.From+f.Beginning && f.Start < op.Completed
	})
}

// wasSeenToStop reports whether an old leader resigned, was elected again, was up to date or left a request unserved,
// after its last answer as leader and before its partition began to heal.
func (l *Leaders) wasSeenToStop(old *oldLeader, last *histories.Operation) bool {
	healed := histories.OpenTime
	if f := old.partition; f != nil {
		healed = f.To - f.Healing
	}
	for _, r := range []*histories.RoleReport{old.resignation, old.reelection} {
		if r != nil && r.At.Latest <= healed {
			return true
		}
	}
	for i, end := l.sentBetween(last.Invoked, old.until()); i < end && l.h.Operations[i].Call <= healed; i++ {
		op := &l.h.Operations[i]
		if op.Node != old.node {
			continue
		}
		wasLeftUnserved := !wasAnswered(op) || op.Return-op.Call > reactionTime
		if wasLeftUnserved || op.Completed >= old.upToDate {
			return true
		}
	}
	return false
}
