package missed

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// nextVersionFollows finds a later write that builds on the lacked ones. That shows if versions count
// writes, as offsets and revisions do:
//
//	write 2 at n1, version 7
//	read 1 at n2
//	write 3 at n2, version 8
//
// Had n2 still lacked the 2, it would have given version 7 to the 3. A gap between the versions is accepted
// only if other writes can have used it up, since timestamps as versions show nothing. Clients may also have
// chosen the versions, so the rule does not clear a node that takes the writes and lacks one for long, or
// after a write of its own.
func (s *situation) nextVersionFollows() bool {
	isFollower := s.Reader == leaders.Follows || s.History.RoleAnswerOf(s.Read).Role == histories.FollowerRole
	mayOnlyLag := s.OwnWrite == nil && (isFollower || s.lag() < longLag)
	return mayOnlyLag && s.versionsContinue()
}

// versionsContinue reports whether the version of the next write that can tell follows those of the lacked writes.
func (s *situation) versionsContinue() bool {
	write := s.Write()
	if !s.hasWritesThatReplace() || write.Version == histories.UnknownVersion {
		return false
	}
	for _, next := range written.InvokedBetween(s.Index.Writes(s.Key), write.Completed, histories.Open) {
		if next.Outcome != histories.Happened {
			continue
		}
		// The holder continues its own versions even if it is deposed. And a write shows nothing if the node
		// that takes the writes lacks it too.
		isHolders := s.nodes.HasSameHolder(s.holder, s.Write(), next.Operation)
		isEarlier := next.Invoked < s.Read.Invoked
		isAtOtherNodeThanReader := s.holder.Node != "" && next.Node != s.Read.Node
		mayBeDeposed := isHolders && isAtOtherNodeThanReader && s.holderMayBeDeposedAt(next.Operation)
		mayShareFate := isEarlier && (isHolders || s.Reader != leaders.Follows)
		if mayBeDeposed || mayShareFate {
			write = next.Operation
			continue
		}
		return next.Version > write.Version && s.areVersionsUsedBetween(write, next.Operation)
	}
	return false
}

// holderMayBeDeposedAt reports whether the holder may have committed a later write after it had been replaced.
func (s *situation) holderMayBeDeposedAt(write *histories.Operation) bool {
	return s.Reader != leaders.Follows || s.isCutOffWithHolder(write) || !s.nodes.HolderOf(write).Blame.IsCleared()
}

// maxConcurrentOperations is how far back a search looks for operations that overlap a given one.
const maxConcurrentOperations = 100

// areVersionsUsedBetween reports whether other writes account for every version between the versions of
// two writes. A write of unknown outcome may have used any one of them. If it went to another node than the
// holder, it may also have taken the version of a lost write, so there must be no such write to spare.
func (s *situation) areVersionsUsedBetween(write, next *histories.Operation) bool {
	lacked := s.Write()
	hasOwnCounter := s.versionUse().countsPerKey(lacked.Version)
	unused := next.Version - write.Version - 1
	var unknown, unknownElsewhere int64
	isUsed := map[int64]bool{}
	operations := s.History.Operations
	for i := max(0, int(s.indexOf(lacked))-maxConcurrentOperations); i < len(operations) && operations[i].Invoked < next.Completed; i++ {
		op := &operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed || op.Invoked == lacked.Invoked {
			continue
		}
		if hasOwnCounter && op.Key != write.Key {
			continue
		}
		isInGap := op.Version != histories.UnknownVersion && write.Version < op.Version && op.Version < next.Version
		switch {
		case gotVersionAgain(op, lacked):
			return false
		case isInGap && !isUsed[op.Version]:
			unused--
			isUsed[op.Version] = true
		case op.Outcome != histories.Unknown, s.History.WaitedUntil(op) < lacked.Call:
		case s.holder.Node == "" || s.nodeOf(op) != s.holder.Node:
			unknownElsewhere++
		default:
			unknown++
		}
	}
	return unknownElsewhere <= unused+s.versionsSinceResigning(write) && unused <= unknown+unknownElsewhere
}

// versionsSinceResigning returns how far the holder's versions have gone on after the lacked writes, up to a later write.
// It is 0 unless the reader was a deposed leader that has resigned meanwhile. Such a node was sent writes that timed out,
// but it needs more than this many of them to reach that version without catching up.
func (s *situation) versionsSinceResigning(later *histories.Operation) int64 {
	if !s.Read.Precedes(later) || !s.nodes.ResignsUnderHolder(s.holder, s.Read) {
		return 0
	}
	lastLacked := s.Write().Version
	for write := range s.Acknowledged {
		lastLacked = max(lastLacked, write.Version)
	}
	return max(0, later.Version-lastLacked)
}

// gotVersionAgain reports whether a write got the version of a lacked write from the same counter. A node may keep the
// version if a key is given the same value again.
func gotVersionAgain(write, lacked *histories.Operation) bool {
	isRepeat := write.Key == lacked.Key && write.Node == lacked.Node
	return write.Version == lacked.Version && !isRepeat && !write.Precedes(lacked)
}

// versionUse says how the keys of a history use their versions. Each key may have its own counter, as in ZooKeeper, or all
// may share one, as in etcd. Keys with their own counters get the same versions. Keys with one counter skip each other's.
type versionUse struct {
	// repeated counts the acknowledged writes whose version another key had got before, and firstRepeated is the lowest of
	// these versions.
	repeated      int
	firstRepeated int64
	// skipped counts the versions that a key left out, and that none of its writes of unknown outcome can have got.
	skipped int
}

// countsPerKey reports whether the keys are seen to have their own counters, without the evidence of a given version. A
// single counter also gives a version to a second key, once the first write with that version is lost.
func (u versionUse) countsPerKey(version int64) bool {
	return u.repeated > u.skipped && u.firstRepeated < version
}

func findVersionUse(h *histories.History) versionUse {
	use := versionUse{firstRepeated: math.MaxInt64}
	keyOfVersion := map[int64]int32{}
	versions := make([][]int64, len(h.Keys))
	writes := make([]int64, len(h.Keys))
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed {
			continue
		}
		writes[op.Key]++
		if op.Outcome != histories.Happened || op.Version == histories.UnknownVersion {
			continue
		}
		versions[op.Key] = append(versions[op.Key], op.Version)
		if key, isUsed := keyOfVersion[op.Version]; !isUsed {
			keyOfVersion[op.Version] = op.Key
		} else if key != op.Key {
			use.repeated++
			use.firstRepeated = min(use.firstRepeated, op.Version)
		}
	}
	for key, own := range versions {
		if len(own) > 0 {
			skipped := slices.Max(own) - slices.Min(own) + 1 - writes[key]
			use.skipped += int(min(max(0, skipped), int64(len(h.Operations)))) // timestamps would overflow the sum
		}
	}
	return use
}
