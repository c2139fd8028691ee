package missed

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has the rules of the table that suspect a loss. Each finds something that lag cannot explain. A follower
// that is behind is no such thing, even if its leader is cut off, or if it leads later.

// wasTakenBack finds a reader that had the write: "read 2 at n2; read 1 at n2".
func (s *situation) wasTakenBack() bool { return s.lacksWriteForCertain() && s.WentBack() }

// isLackedByLeader finds a reader that already takes the writes: "n2 leads; read 1 at n2; write 3 at n2". If the lacked
// writes are of its own term, it must have gone on writing.
func (s *situation) isLackedByLeader() bool {
	if s.Reader != leaders.TakesWrites || s.mayOnlyFollow() || !s.lacksWriteForCertain() {
		return false
	}
	lacksInheritedWrite := s.Read.Node != s.Write().Node || !s.heldAllLackedWrites() || s.nodes.HasLedAfter(s.holder, s.Read)
	return (lacksInheritedWrite || s.WritesOn) && !s.isStillApplyingOldWrites()
}

// isLackedBeyondLag finds a reader that leads later, and until then lacked the write for longer than any node may lag.
func (s *situation) isLackedBeyondLag() bool {
	isTooLong := s.MaxLag > 0 && s.lag() >= int64(s.MaxLag)
	if s.Reader != leaders.TakesOverLater || !isTooLong {
		return false
	}
	hadOwnFault := s.hasFault(s.nodeOf(s.Read), s.Write().Invoked, s.Read.Completed, isAnyFault)
	return s.lacksWriteForCertain() && !hadOwnFault
}

// mayOnlyFollow reports whether a reader that has acknowledged writes may still be a follower. It counts as the leader
// only if nothing shows that another node led at the time of the read.
func (s *situation) mayOnlyFollow() bool {
	saysItFollows := s.History.RoleAnswerOf(s.Read).Role == histories.FollowerRole && !s.nodes.HasLedAfter(s.holder, s.Read)
	last := s.Write()
	for write := range s.Acknowledged {
		last = write
	}
	switch {
	case saysItFollows:
		return true
	case s.nodes.NamesLeaders():
		return s.mayLackOnlyAdditionsOfSuccessor(last)
	case last.Node == s.Read.Node:
		return s.mayHaveForwardedLastWrite()
	}
	return !s.hasTakenOverAfter(last)
}

// mayLackOnlyAdditionsOfSuccessor finds a deposed leader of a counter. A sum does not show which additions it lacks, so
// the reader's successor may have made them all:
//
//	n1 leads; add 1 at n1; n2 leads; add 1 at n2; n3 leads; add 1 at n3; read 2 at n2
func (s *situation) mayLackOnlyAdditionsOfSuccessor(last *histories.Operation) bool {
	holder := s.nodes.HolderOf(last)
	isLaterLeader := holder.Node != s.nodeOf(s.Read) && !s.nodes.HasSameHolder(s.holder, s.Write(), last)
	isReplaced := isLaterLeader && !s.nodes.HasLedAfter(holder, s.Read)
	wasShortAsLeader := len(s.nodes.Acks(s.Read.Node, s.First.Completed, s.Read.Invoked)) > 0
	return s.Kind == written.Counters && isReplaced && !wasShortAsLeader
}

// mayHaveForwardedLastWrite finds a node that briefly lacks its own write, of a key that other nodes write too.
func (s *situation) mayHaveForwardedLastWrite() bool {
	isOtherNode := func(write written.Entry) bool { return write.Node != s.Read.Node }
	return s.lag() < briefLag && slices.ContainsFunc(s.Index.Writes(s.Key), isOtherNode)
}

// hasTakenOverAfter reports whether the reader acknowledged a write between another node's write and the read.
func (s *situation) hasTakenOverAfter(write *histories.Operation) bool {
	return len(s.nodes.Acks(s.Read.Node, write.Invoked+1, s.Read.Completed)) > 0 && !s.mayLeadOnlyOtherKeys()
}

// mayLeadOnlyOtherKeys reports whether the reader's writes may say nothing about who leads the key of the read. If each key
// has an order of its own, it may also have a leader of its own.
func (s *situation) mayLeadOnlyOtherKeys() bool {
	return !s.nodes.NamesLeaders() && s.History.OrderedPerKey()[s.Read.Path] && !s.writesKeyBefore(s.Read.Completed)
}

// writesKeyBefore reports whether the reader acknowledged a write of the key that was sent after the lacked write, and
// before a position.
func (s *situation) writesKeyBefore(position int32) bool {
	return slices.ContainsFunc(written.InvokedBetween(s.Index.Writes(s.Key), s.Write().Invoked+1, position), func(own written.Entry) bool {
		return own.Node == s.Read.Node && own.Outcome == histories.Happened
	})
}

// isStillApplyingOldWrites reports whether the reader's next state comes from before the takeover. The reader was then
// catching up. If that state lacks the write too, it has an entry of its own.
func (s *situation) isStillApplyingOldWrites() bool {
	if s.Next == nil {
		return false
	}
	next := s.source.sourceOf(s.Next)
	if next == nil || next.Node == s.Read.Node {
		return false
	}
	isBeforeTakeover := next.Invoked < s.nodes.ReplacedAt(s.holder, s.Write(), s.Read)
	return isBeforeTakeover && s.isAtRisk()
}

// isNeverShown finds a history that ends without any node returning the write again. That is lag, unless the holder
// itself lacks the write or was killed, or the nodes have had seconds to catch up:
//
//	n1 is killed; read 1 at n2; the end
func (s *situation) isNeverShown() bool {
	if s.Next != nil || !s.lacksWriteForCertain() {
		return false
	}
	if s.Read.Node != 0 && s.heldAllLackedWrites() && !s.mayOnlyFollow() {
		return true
	}
	// A fresh read from before the holder's last fault shows nothing about what became of the write.
	since := s.Missed.Completed
	wasHolderKilled := false
	for f := range s.faultsOn(s.holder.Node, s.Write().Invoked, s.Read.Completed) {
		since = max(since, f.Start)
		wasHolderKilled = wasHolderKilled || (f.MayKill() && s.isAtRisk())
	}
	return (wasHolderKilled || s.lacksWriteForSeconds()) && !s.source.wasFreshAfter(since)
}

// heldAllLackedWrites reports whether the reader is the holder of every acknowledged write that it lacks.
func (s *situation) heldAllLackedWrites() bool {
	for write := range s.Acknowledged {
		if s.nodes.HolderOf(write).Node != s.nodeOf(s.Read) {
			return false
		}
	}
	return true
}

// lacksWriteForSeconds reports whether the reader's answers lacked the write for longLag, while no fault held it up. If
// the history does not name the nodes, the reader may be the next leader, whose state no fault excuses.
func (s *situation) lacksWriteForSeconds() bool {
	if s.Read.Call == histories.UnknownTime { // nothing overwrites an element, so it may have been missing for any time
		return s.hasElements()
	}
	if s.Read.Node == 0 {
		return !s.IsBrief()
	}
	return min(s.faultFreeLag(&s.Entry, s.First), s.faultFreeLag(&s.Entry, s.Missed)) >= longLag
}

// lacksWriteForCertain is false if the reads may lack nothing, or came from a cache whose store had the write.
func (s *situation) lacksWriteForCertain() bool { return !s.MayBeFresh() && !s.IsOnlyCached }
