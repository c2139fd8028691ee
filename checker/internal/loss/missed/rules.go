package missed

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// rule gives an entry a fate if it finds evidence for that fate. It must not rely on an earlier rule.
type rule struct {
	name    string
	fate    Fate
	applies func(*situation) bool
}

// rules is the table. In the examples below, n1 is the holder and n2 the reader, and the history begins
// with "write 1 at n1; write 2 at n1".
var rules = []rule{
	{"the system's own record decides", Kept, (*situation).isOnRecord},
	{"a follower lags behind a healthy holder", Kept, (*situation).lagsBehindHealthyHolder},
	{"the reader catches up", Kept, (*situation).catchesUp},
	{"a follower had a fault of its own", Kept, (*situation).hadOwnFault},
	{"the reader was a deposed leader", Kept, (*situation).wasDeposed},
	{"a deposed leader catches up before it leads again", Kept, (*situation).catchesUpAfterResigning},
	{"the writes of the key have moved away from the reader", Kept, (*situation).hasHandedOverKey},
	{"a survivor shows the write", Kept, (*situation).isShownBySurvivor},
	{"a successor shows the write", Kept, (*situation).isShownBySuccessor},
	{"a leader applies its own write late", Kept, (*situation).appliesLate},
	{"the next version builds on the write", Kept, (*situation).nextVersionFollows},
	{"a linearizable read follows", Kept, (*situation).isReadLinearizably},
	{"the next leader went on without the write", Lost, (*situation).isLostAtNextLeader},
}

func (s *situation) isOnRecord() bool { return s.IsOnRecord(s.Key) }

// lagsBehindHealthyHolder finds ordinary lag, as in "read 1 at n2; write 3 at n1". Nothing had happened to
// the holder by the time of the read, so the read says nothing about the write's fate.
//
// A reader that takes over later needs more: it must have been only slightly behind, and the history must
// show when the holder failed. Otherwise the read may already have been the successor's.
func (s *situation) lagsBehindHealthyHolder() bool {
	if s.isAtRisk() || s.Reader == leaders.TakesWrites {
		return false
	}
	if s.Reader == leaders.TakesOverLater && (s.lag() >= longLag || !s.holderOutlivedRead()) {
		return false
	}
	return s.isOnlyBehind()
}

// holderOutlivedRead is for a holder that is not at risk. With recorded leaders, that already shows it.
func (s *situation) holderOutlivedRead() bool {
	failsLater := s.hasFault(s.holder.Node, s.Read.Completed, s.until(), isAnyFault)
	hasTakenWrites := len(s.nodes.Acks(s.Read.Node, 0, s.Read.Invoked)) > 0
	return s.nodes.NamesLeaders() || (!hasTakenWrites && (failsLater || leaders.IsTooSoonForFailover(s.Write(), s.Read)))
}

// catchesUp finds "read 1 at n2; read 2 at n2". The second read may be on any path.
func (s *situation) catchesUp() bool {
	return s.hasEvidence(func(read *histories.Operation) bool {
		return read.Node == s.Read.Node && read.Completed > s.Read.Invoked
	})
}

// hadOwnFault finds a follower that could not have received the write:
// "n2 is cut off; read 1 at n2; the partition heals; read 3 at n2".
func (s *situation) hadOwnFault() bool {
	reader := s.nodeOf(s.Read)
	hitsOnlyReader := func(f *recorded.Fault) bool { return f.Hits(reader) && !f.Hits(s.holder.Node) }
	isFollower := s.Reader == leaders.Follows && s.holder.Node != "" && s.Had == nil
	return isFollower && s.hasFault(reader, s.Write().Invoked, s.Read.Completed, hitsOnlyReader) && s.isOnlyBehind()
}

// wasDeposed finds an old leader that lacks a write which another node acknowledged. The old leader cannot
// have committed the write, so its successor did, and the takeover was recorded late:
//
//	n2 leads; write 2 at n3; n1 leads; read 1 at n2
func (s *situation) wasDeposed() bool {
	return s.nodeOf(s.Read) == s.holder.Node && s.Write().Node != s.Read.Node && s.nodes.IsReplacedLater(s.holder) && s.Had == nil && s.isOnlyBehind() &&
		(s.Reader == leaders.Follows || s.isAtRisk())
}

// catchesUpAfterResigning finds a deposed leader that becomes a follower, and answers no read until it leads
// again, as in Kafka:
//
//	read 1 at n2; n2 resigns; write 3 at n1; n2 leads; read 3 at n2
//
// Its old role explains the lag, however long that was. It must still show that it has caught up: by returning
// a later write of the holder, or by the version of its own first write.
func (s *situation) catchesUpAfterResigning() bool {
	_, isRegister := s.source.(*registerReads)
	if !isRegister || s.Reader != leaders.TakesOverLater || s.Had != nil || s.isAtRisk() || !s.nodes.ResignsUnderHolder(s.holder, s.Read) {
		return false
	}
	return s.nextReadShowsLaterWriteOfHolder() || s.versionsContinue()
}

func (s *situation) nextReadShowsLaterWriteOfHolder() bool {
	if s.Next == nil {
		return false
	}
	shown := s.source.sourceOf(s.Next)
	return slices.ContainsFunc(sentBetween(s.Index.Writes(s.Key), s.Read.Completed, s.Next.Completed), func(later written.Entry) bool {
		return later.Operation == shown && !s.mayNotBuildOnWrite(later)
	})
}

// hasHandedOverKey finds an old leader of one key in a history without leaders. Other keys may have other
// leaders, so their writes say nothing here. The holder must keep the key until after the read:
//
//	write 1 at n2; write 2 at n1; read 1 at n2; write 3 at n1
func (s *situation) hasHandedOverKey() bool {
	if s.nodes.NamesLeaders() || s.Reader != leaders.Follows || s.Had != nil || s.Read.Node == 0 || s.Write().Node == s.Read.Node {
		return false
	}
	previous := s.source.sourceOf(s.Read)
	if previous == nil || previous.Node != s.Read.Node {
		return false
	}
	for _, write := range sentBetween(s.Index.Writes(s.Key), s.Write().Invoked, histories.Open) {
		if write.Outcome != histories.Happened {
			continue
		}
		if write.Node != s.Write().Node {
			return false
		}
		if s.Read.Precedes(write.Operation) {
			return !s.hasFault(s.holder.Node, s.Write().Invoked, write.Completed, isAnyFault) && s.isOnlyBehind()
		}
	}
	return false
}

// isShownBySurvivor finds a follower that lacks a write which has left the holder: "n1 is killed; read 1
// at n2; read 2 at n3". The holder's own copy counts only while nobody has taken over.
func (s *situation) isShownBySurvivor() bool {
	return s.Reader == leaders.Follows && s.hasEvidence(func(read *histories.Operation) bool {
		switch {
		case read.Node == 0:
			return read.Invoked > s.riskFrom
		case s.isCutOffWithHolder(read):
			return false
		case s.nodeOf(read) == s.holder.Node:
			return read.Invoked > s.riskFrom && s.nodes.IsInCharge(s.Write(), read)
		}
		return true
	})
}

// isShownBySuccessor finds a write that the node after the reader has: "n2 leads; read 1 at n2; n3 leads;
// read 2 at n3". Other nodes do not count, since they will adopt the state of the node that takes the writes.
func (s *situation) isShownBySuccessor() bool {
	return s.hasEvidence(func(read *histories.Operation) bool {
		return (s.Read.Precedes(read) || s.nodeOf(read) != s.holder.Node) && s.nodes.IsSuccessor(read, s.Read)
	})
}

// appliesLate finds a leader that briefly lacks a write which it has committed itself. A follower may
// acknowledge a write before the leader has applied it, and a path may be a cache.
func (s *situation) appliesLate() bool {
	if s.nodeOf(s.Read) != s.holder.Node || s.isAtRisk() || s.lag() >= longLag || s.nodes.FailedLast(s.Write(), s.Read) {
		return false
	}
	wasForwarded := s.Write().Node != s.Read.Node && s.Write().Node != 0 && s.Had == nil
	return (wasForwarded || s.isCache()[s.Read.Path]) && s.isOnlyBehind()
}

// isReadLinearizably finds a later read of the key on a linearizable path. Had the write been lost, that read
// would have lacked it too. But the next write may have come first, so the read does not clear a node that
// takes the writes, unless that node answered from a cache.
func (s *situation) isReadLinearizably() bool {
	if !slices.Contains(s.IsLinearizable, true) {
		return false
	}
	later := sentBetween(s.Index.Reads(s.Key), s.Read.Completed, histories.Open)
	isRead := slices.ContainsFunc(later, func(read written.Entry) bool { return s.IsLinearizable[read.Path] })
	return isRead && ((s.Reader == leaders.Follows && s.Had == nil) || s.isCache()[s.Read.Path])
}

// isLostAtNextLeader proves a loss:
//
//	n2 leads; write y=5 at n2; read 1 at n2
//
// A leader applies what it has inherited before it acknowledges a write of its own. So n2 will never get
// the 2. The same goes for a write that n1 acknowledged as a deposed leader, at whatever time.
//
// A sum does not show which addition it lacks. A node that shows a change of leader may be only a cache of
// the store that has the change. So neither gives a proof.
func (s *situation) isLostAtNextLeader() bool {
	_, isRegister := s.source.(*registerReads)
	showsWhatItLacks := (isRegister || s.hasElements()) && !s.Timeline.Scopes.NamesLeaders(s.Read)
	s.OwnWrite = s.nodes.AckAsNextLeader(s.holder, s.Write(), s.Read)
	if s.OwnWrite == nil || !showsWhatItLacks || s.Had != nil || s.IsOnRecord(s.Key) {
		return false
	}
	mayReplayLog := s.hasFault(s.nodeOf(s.Read), s.OwnWrite.Invoked, s.Read.Completed, func(f *recorded.Fault) bool {
		return f.MayKill() && f.Start > s.OwnWrite.Invoked
	})
	if mayReplayLog {
		return false
	}
	s.Lost = s.lostWrites()
	return len(s.Lost) > 0 && !s.isCache()[s.Read.Path]
}

// lostWrites returns the writes that isLostAtNextLeader proves to be lost.
func (s *situation) lostWrites() (lost []*histories.Operation) {
	_, isRegister := s.source.(*registerReads)
	for i, write := range s.Lacked {
		if !isAcknowledgedBefore(write, s.Read) {
			continue
		}
		holder := s.nodes.HolderOf(write.Operation)
		// Roles on answers may leave open which of two leaders is the deposed one. If both write on, either has lost.
		bothWriteOn := s.History.RoleAnswerOf(write.Operation).Role == histories.LeaderRole && len(s.nodes.Acks(s.Read.Node, write.Completed, s.until())) > 0
		wasDeposed := holder.Blame.Deposed != nil && (holder.Blame.Assumes == 0 || bothWriteOn)
		if s.nodes.AckAsNextLeader(holder, write.Operation, s.Read) == nil || !(wasDeposed || write.Precedes(s.OwnWrite)) {
			continue
		}
		lost = append(lost, write.Operation)
		for read := range s.source.showing(s.Lacked[i : i+1]) {
			isOnOldSide := (s.nodeOf(read) == holder.Node && !s.nodes.IsSuccessor(read, s.Read)) || s.isCutOffWithHolder(read)
			hasSurvived := read.Node == s.Read.Node || (s.Read.Precedes(read) && !isOnOldSide)
			if !hasSurvived {
				continue
			}
			lost = lost[:len(lost)-1]
			if isRegister { // the earlier writes may simply have been overwritten
				lost = nil
			}
			break
		}
	}
	return lost
}
