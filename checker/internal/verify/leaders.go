package verify

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file confirms two claims about leaders that were replaced: that none served a stale read (NoStaleLeader), and that
// none went on for longer than a limit (OverlapsWithin). Both look at the late answers, like the read in
//
//	n1 leads; n2 leads; write 2 at n2; read 1 at n1
//
// An answer is late if its node had been replaced, had not resigned, and did not answer as a follower. The verifier finds
// the late answers itself. One that would break a claim is tolerated only under an assumption, such as "a leader that was
// killed comes back as a follower". The verdict must name the assumption to the user, unless the history guarantees it.
// For a stale read, the assumption must also fit what happened to the node.
//
// A tenure is a time in which a node took itself for the leader. An overlap runs from the first write under a later
// leader to an answer of the old leader: from the write of 2 to the read of 1 above.
//
// tenures.go reads the events about roles, old_leaders.go adds what the operations show about each old leader, and
// first_write.go finds the write with which an overlap begins.

// The assumptions under which a late answer is not a deposed leader's.
const (
	returnsFollowing = "returns-following"  // a leader that was down comes back as a follower
	upToDateFollows  = "up-to-date-follows" // an old leader that returns a later leader's write has become a follower
	rightfulWrites   = "rightful-writes"    // a write at a node of unknown role went to the rightful leader
)

// OverlapClaim is what a verdict says about overlaps.
type OverlapClaim struct {
	// Longest is the longest overlap that the verdict admits. Any limit from there on holds.
	Longest time.Duration
	// NamedBelow has a duration for each assumption. The verdict names the assumption if the user's limit is shorter.
	NamedBelow map[string]time.Duration
}

// NoStaleLeader confirms that no deposed leader served a stale read, under the named assumptions.
func (l *OldLeaders) NoStaleLeader(named []string) error {
	if l.stale == nil { // no read is stale
		return nil
	}
	named = slices.Concat(named, l.h.Guarantees())
	for _, old := range l.all {
		for i, end := l.sentBetween(old.from, old.until()); i < end; i++ {
			read := &l.h.Operations[i]
			if l.stale.missedBy(i) == none || !l.isLate(old, read) || old.hadResignedAt(read.Call) {
				continue
			}
			// Nothing shows that the node had given up its role, so only an assumption can clear the read.
			isRestarted := old.stoppedServing < read.Completed && slices.Contains(named, returnsFollowing)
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
	maxAssumed := l.maxOverlapClearedByAssumption(claim)
	for _, old := range l.all {
		if old.firstWrite == nil { // no overlap began
			continue
		}
		if err := l.confirmOverlap(old, claim.Longest, maxAssumed); err != nil {
			return err
		}
	}
	return nil
}

// maxOverlapClearedByAssumption returns the longest overlap that an assumption may excuse. For longer limits the verdict
// names no assumption, so it must be true without one. An assumption that the history guarantees need not be named, and
// so may excuse an overlap of any length.
//
// It takes the maximum over all three assumptions, since mayHaveSteppedDown does not say which one an answer needs. So the
// verifier confirms that the verdict names some assumption, and not that it names the right one.
func (l *OldLeaders) maxOverlapClearedByAssumption(claim OverlapClaim) time.Duration {
	longest := time.Duration(0)
	for _, name := range []string{returnsFollowing, upToDateFollows, rightfulWrites} {
		longest = max(longest, claim.NamedBelow[name])
		if slices.Contains(l.h.Guarantees(), name) {
			longest = time.Duration(histories.OpenTime)
		}
	}
	return longest
}

// confirmOverlap is OverlapsWithin for one old leader. maxAssumed is the result of maxOverlapClearedByAssumption.
func (l *OldLeaders) confirmOverlap(old *oldLeader, limit, maxAssumed time.Duration) error {
	var lastAsLeader *histories.Operation // the last answer in the overlap that counts as a leader's
	for i, end := l.sentBetween(old.from, old.until()); i < end; i++ {
		op := &l.h.Operations[i]
		if !l.isLate(old, op) || op.Return <= old.firstWrite.Return || old.hadResignedAt(op.Return) {
			continue
		}
		overlap := time.Duration(op.Return - old.firstWrite.Return - roundingOfClaims)
		mayHaveSteppedDown := l.mayHaveSteppedDown(old, i)
		isClearedByAssumption := mayHaveSteppedDown && overlap <= maxAssumed
		if isClearedByAssumption || old.wasInterrupted(op) {
			continue
		}
		if overlap > limit {
			return fmt.Errorf("%s may have answered as leader %v after the first write under a later leader, in event %d", old.election.Node, overlap.Round(time.Millisecond), op.Completed)
		}
		if !mayHaveSteppedDown {
			lastAsLeader = op
		}
	}
	if lastAsLeader != nil && !l.wasSeenToStop(old, lastAsLeader) {
		return fmt.Errorf("%s was not seen to stop by itself after event %d", old.election.Node, lastAsLeader.Completed)
	}
	return nil
}

// isLate reports whether an old leader answered an operation after it had been replaced, and not as a follower. The
// callers check that it had not resigned.
func (l *Leaders) isLate(old *oldLeader, op *histories.Operation) bool {
	if op.Node != old.node || op.Completed <= old.replaced {
		return false
	}
	if !op.IsAnswered() || op.Return == histories.OpenTime {
		return false
	}
	// In "n1 resigns; n1 claims; n1 leads", the claim begins a tenure that ends with an election, and not with a second
	// resignation. That whole tenure may belong to the new term, whose election was recorded late.
	isEarlyClaim := old.isResumed() && old.resignation == nil && old.reelection != nil
	return !isEarlyClaim && l.isLedBy(op, old.term) && l.h.RoleAnswerOf(op).Role != histories.FollowerRole
}

// hadResignedAt reports whether the node had certainly resigned by a time.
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
	case old.stoppedServing < op.Completed || old.upToDate <= op.Completed:
		return true
	case isInForceAt(old.partition, op): // cut off, it cannot be a follower, but its next election may be near
		return old.reelection != nil && op.Return >= old.reelection.At.Earliest-electionTime
	}
	// Nothing shows the node's role. It counts as a leader only if the answer was a read that missed another node's write.
	return l.missedElsewhere(answer) == nil
}

// wasInterrupted reports whether a pause or a kill of the leader took effect while an operation was under way. The node may
// then have served the operation before the fault, and only the answer came late.
func (t *term) wasInterrupted(op *histories.Operation) bool {
	return slices.ContainsFunc(t.faults, func(f histories.FaultSpan) bool {
		injectedAt := f.From + f.Beginning // Beginning is how long it took to inject the fault
		isDuringOperation := op.Call <= injectedAt && f.Start < op.Completed
		return f.Traits.Any(killingTraits|histories.Pauses) && isDuringOperation
	})
}

// wasSeenToStop reports whether an old leader stopped acting as leader by itself, after its last answer as leader. It did
// if it resigned, was elected again, was up to date or left a request unserved, before its partition began to heal. If
// only the healing stopped it, a longer partition might have made the overlap longer too.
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
