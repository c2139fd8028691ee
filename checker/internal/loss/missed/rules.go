package missed

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has the table of all proofs and signs of a loss, and the rules that show that a write was kept. Most rules
// are about a write that some reads lack. They are methods of situation, which is an Entry with further facts, and use
// these terms:
//
//	the write    s.Write(), the first acknowledged write that the reads lack
//	the holder   s.holder, the node on which the write depends until it is replicated, usually the leader
//	the reader   the node that answered s.Read. s.Reader says whether it follows, takes over later or takes the writes
//	at risk      s.isAtRisk(): the holder may have failed or lost the lead before the read
//	went back    s.Had != nil: the reader had returned a newer state before
//	evidence     a read that returned the write, or a later write that builds on it. s.hasEvidence searches these
//
// situation.explain tries every rule with the fate Lost. If none applies, the first other rule that does
// sets the fate. So a loss is suspected only if nothing shows that the write was kept.
//
// s.nodes knows who led and which node acknowledged each write. A node is an index into History.Nodes, where 0 means that
// the history does not name the node.
//
// Many rules end with isOnlyBehind. It requires that the key shows progress later, or that the history ends too soon
// for that. Lag explains nothing if all reads of the key stay stale.

// rule looks for evidence of a fate. It must not rely on an earlier rule, and has one of the two functions.
type rule struct {
	name string
	fate Fate
	// ofRead reports whether the writes that an entry lacks have the fate.
	ofRead func(*situation) bool
	// ofHistory finds the evidence that needs several reads together, or no read at all.
	ofHistory func(*accountant) []Finding
}

// rules is the table. In the examples, n1 is the holder and n2 the reader, and the history begins with
// "write 1 at n1; write 2 at n1". Among the rules about reads, the proofs are in proofs.go, and the signs of a loss in
// signs.go. Each rule about the whole history has a file of its own.
var rules = []rule{
	{name: "the next leader went on without the write", fate: Lost, ofRead: (*situation).isLostAtNextLeader},
	{name: "all final reads lack the write", fate: Lost, ofRead: (*situation).isLostAtFinalReads},
	{name: "all final sums are too small", fate: Lost, ofHistory: (*accountant).findShortFinalSums},
	{name: "all nodes went on without the write after a fault", fate: Lost, ofHistory: rollbackRule((*rollbackFinder).findLostAfterFault)},
	{name: "the next leader reused the version", fate: Lost, ofHistory: rollbackRule((*rollbackFinder).findLostAtReusedVersions)},

	{name: "the system's own record decides", fate: Kept, ofRead: (*situation).isOnRecord},
	{name: "a follower lags behind a healthy holder", fate: Kept, ofRead: (*situation).lagsBehindHealthyHolder},
	{name: "the reader catches up", fate: Kept, ofRead: (*situation).catchesUp},
	{name: "a follower had a fault of its own", fate: Kept, ofRead: (*situation).hadOwnFault},
	{name: "the reader was a deposed leader", fate: Kept, ofRead: (*situation).wasDeposed},
	{name: "a deposed leader catches up before it leads again", fate: Kept, ofRead: (*situation).catchesUpAfterResigning},
	{name: "the writes of the key have moved away from the reader", fate: Kept, ofRead: (*situation).hasHandedOverKey},
	{name: "a survivor shows the write", fate: Kept, ofRead: (*situation).isShownBySurvivor},
	{name: "a successor shows the write", fate: Kept, ofRead: (*situation).isShownBySuccessor},
	{name: "a leader applies its own write late", fate: Kept, ofRead: (*situation).appliesLate},
	{name: "the next version builds on the write", fate: Kept, ofRead: (*situation).nextVersionFollows},
	{name: "only a cache lacks the write", fate: Kept, ofRead: (*situation).isOnlyMissingFromCache},

	{name: "the reader took the write back", fate: Abandoned, ofRead: (*situation).wasTakenBack},
	{name: "a leader lacks the write", fate: Abandoned, ofRead: (*situation).isLackedByLeader},
	{name: "the next leader lacked the write for too long", fate: Abandoned, ofRead: (*situation).isLackedBeyondLag},
	{name: "no node returns the write again", fate: Unseen, ofRead: (*situation).isNeverShown},
	{name: "a deposed leader acknowledged the write", fate: Abandoned, ofHistory: (*accountant).findWritesOfDeposedLeaders},
	{name: "two writers never show each other's writes", fate: Split, ofHistory: (*accountant).findSplits},
}

// isOnRecord finds that the system's own record has every lacked write that was acknowledged before the read.
func (s *situation) isOnRecord() bool {
	return !slices.ContainsFunc(s.Lacked, func(write written.Entry) bool {
		return isAcknowledgedBefore(write, s.Read) && !s.IsOnRecord(s.Key, write)
	})
}

// lagsBehindHealthyHolder finds ordinary lag, as in "read 1 at n2; write 3 at n1". Nothing had happened to
// the holder by the time of the read, so the read says nothing about the write's fate.
//
// A reader that takes over later needs more: it must have been only slightly behind, and the history must
// show when the holder failed. Otherwise the read may already have been the successor's.
func (s *situation) lagsBehindHealthyHolder() bool {
	if s.isAtRisk() || s.Reader == leaders.TakesWrites {
		return false
	}
	succeedsHolder := s.Reader == leaders.TakesOverLater && !s.thirdNodeTakesKeyFirst()
	if succeedsHolder && (s.lag() >= longLag || !s.holderOutlivedRead()) {
		return false
	}
	return s.isOnlyBehind()
}

// thirdNodeTakesKeyFirst finds a reader that takes the writes only after the holder's successor, in a history without
// leaders. Recorded leaders would show the same.
//
//	read 1 at n2; write 3 at n1; write 4 at n3; write 5 at n2
func (s *situation) thirdNodeTakesKeyFirst() bool {
	if s.nodes.NamesLeaders() || !s.nodes.AcknowledgesNext(s.Write().Node, s.Read.Completed) {
		return false
	}
	for _, write := range written.InvokedBetween(s.Index.Writes(s.Key), s.Read.Completed, histories.Open) {
		if write.Outcome == histories.Happened && write.Node != s.Write().Node {
			return write.Node != 0 && write.Node != s.Read.Node
		}
	}
	return false
}

// holderOutlivedRead reports whether the history shows that the holder had not failed by the time of the read. The caller
// must have checked that the holder is not at risk. With recorded leaders, that is evidence enough.
func (s *situation) holderOutlivedRead() bool {
	if s.nodes.NamesLeaders() {
		return true
	}
	// A reader that has taken writes itself may have replaced the holder.
	if len(s.nodes.Acks(s.Read.Node, 0, s.Read.Invoked)) > 0 {
		return false
	}
	failsLater := s.hasFault(s.holder.Node, s.Read.Completed, s.until(), isAnyFault)
	return failsLater || leaders.IsTooSoonForFailover(s.Write(), s.Read)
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
	if s.Reader != leaders.Follows || s.holder.Node == "" || s.Had != nil {
		return false
	}
	sparesHolder := func(f *recorded.Fault) bool { return f.Hits(reader) && !f.Hits(s.holder.Node) }
	return s.hasFault(reader, s.Write().Invoked, s.Read.Completed, sparesHolder) && s.isOnlyBehind()
}

// wasDeposed finds an old leader that lacks a write which another node acknowledged. The old leader cannot
// have committed the write, so its successor did, and the takeover was recorded late:
//
//	n2 leads; write 2 at n3; n1 leads; read 1 at n2
func (s *situation) wasDeposed() bool {
	isOldLeader := s.nodeOf(s.Read) == s.holder.Node && s.Write().Node != s.Read.Node && s.nodes.IsReplacedLater(s.holder)
	if !isOldLeader || s.Had != nil {
		return false
	}
	// The epoch of the write says who committed it. And a node that is elected again must have the write, whoever did.
	_, writeHasEpoch := s.History.RoleAnswerOf(s.Write()).Epoch.Get()
	if writeHasEpoch || s.nodes.HasLedAfter(s.holder, s.Read) {
		return false
	}
	leadsUndisturbed := s.Reader != leaders.Follows && !s.isAtRisk()
	if leadsUndisturbed {
		return false
	}
	// A leader that was killed may have committed the write itself, and lost it.
	return !s.hasFault(s.holder.Node, s.Write().Invoked, s.Read.Completed, (*recorded.Fault).Kills) && s.isOnlyBehind()
}

// catchesUpAfterResigning finds a deposed leader that becomes a follower, and answers no read until it leads
// again, as in Kafka:
//
//	read 1 at n2; n2 resigns; write 3 at n1; n2 leads; read 3 at n2
//
// Its old role explains the lag, however long that was. It must still show that it has caught up: by returning
// a later write of the holder, or by the version of its own first write.
func (s *situation) catchesUpAfterResigning() bool {
	if !s.hasWritesThatReplace() || s.Reader != leaders.TakesOverLater {
		return false
	}
	// An old role explains neither a reader that had the write before, nor a write whose holder failed.
	if s.Had != nil || s.isAtRisk() {
		return false
	}
	if !s.nodes.ResignsUnderHolder(s.holder, s.Read) {
		return false
	}
	return s.nextReadShowsLaterWriteOfHolder() || s.versionsContinue()
}

// nextReadShowsLaterWriteOfHolder reports whether the reader's next read returned a write that began after s.Read, and
// that builds on the lacked write.
func (s *situation) nextReadShowsLaterWriteOfHolder() bool {
	if s.Next == nil {
		return false
	}
	shown := s.source.sourceOf(s.Next)
	return slices.ContainsFunc(written.InvokedBetween(s.Index.Writes(s.Key), s.Read.Completed, s.Next.Completed), func(later written.Entry) bool {
		return later.Operation == shown && !s.mayNotBuildOnWrite(later)
	})
}

// hasHandedOverKey is for a history without leaders. It finds a reader that used to take the writes of the key, and is
// stale because they have moved to the holder:
//
//	write 1 at n2; write 2 at n1; read 1 at n2; write 3 at n1
//
// The holder must keep the key until after the read. Other keys may have other leaders, so their writes are ignored.
func (s *situation) hasHandedOverKey() bool {
	isOnlyFollower := s.Reader == leaders.Follows && s.Had == nil
	isOtherNode := s.Read.Node != 0 && s.Read.Node != s.Write().Node
	if s.nodes.NamesLeaders() || !isOnlyFollower || !isOtherNode {
		return false
	}
	previous := s.source.sourceOf(s.Read)
	returnsOwnWrite := previous != nil && previous.Node == s.Read.Node
	if !returnsOwnWrite {
		return false
	}
	// All acknowledged writes must be at the node of the lacked write, up to the first that began after the read.
	for _, write := range written.InvokedBetween(s.Index.Writes(s.Key), s.Write().Invoked, histories.Open) {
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

// isShownBySurvivor finds a follower that lacks a write which has survived the trouble of its holder, usually because it
// was replicated: "n1 is killed; n4 leads; read 1 at n2; read 2 at n3".
func (s *situation) isShownBySurvivor() bool {
	return s.Reader == leaders.Follows && s.hasEvidence(s.isAtSurvivor)
}

// isAtSurvivor reports whether a read that shows the write also shows that the write has outlasted the risk to its
// holder.
func (s *situation) isAtSurvivor(read *histories.Operation) bool {
	switch {
	case read.Node == 0: // the node is not named, so only the time of the read can tell
		return read.Invoked > s.riskFrom
	case s.isCutOffWithHolder(read):
		return false
	case s.nodeOf(read) == s.holder.Node:
		return s.holderSurvivedAsLeader(read)
	}
	return s.outlastedTakeover(read)
}

// outlastedTakeover reports whether a read at a third node, the witness, shows that the write outlasted a takeover before
// s.Read. It is true if there was none. A follower that had the write earlier drops it if the next leader lacks it:
//
//	n1 leads; write 2 at n1; read 2 at n3; n4 leads; read 1 at n2
//
// So the witness must come after the takeover, or from the node that took over.
func (s *situation) outlastedTakeover(witness *histories.Operation) bool {
	takeover := s.nodes.ReplacedAt(s.holder, s.Write(), s.Read)
	if takeover >= s.Read.Invoked {
		return true
	}
	atWitnessNode := *s.Read
	atWitnessNode.Node = witness.Node
	hasTakenOver := s.nodes.IsInCharge(s.Write(), &atWitnessNode)
	if !s.nodes.NamesLeaders() {
		hasTakenOver = len(s.nodes.Acks(witness.Node, takeover, s.Read.Invoked)) > 0
	}
	return hasTakenOver || (witness.Invoked > takeover && !s.isInEpochOfWrite(witness))
}

// isInEpochOfWrite reports whether the node of a read says that it knows no later epoch than that of the write.
func (s *situation) isInEpochOfWrite(read *histories.Operation) bool {
	epoch, hasEpoch := s.History.RoleAnswerOf(read).Epoch.Get()
	ofWrite, writeHasEpoch := s.History.RoleAnswerOf(s.Write()).Epoch.Get()
	return hasEpoch && writeHasEpoch && epoch <= ofWrite
}

// holderSurvivedAsLeader reports whether a read at the holder that shows the write, the witness, counts as evidence. The
// holder's own copy counts only if it has outlasted the risk, and while nobody has taken over. If the witness does not
// follow s.Read, the holder must also keep the lead until s.Read, without a new fault.
func (s *situation) holderSurvivedAsLeader(witness *histories.Operation) bool {
	strikesLater := func(f *recorded.Fault) bool { return f.Start > witness.Invoked }
	keepsLead := s.nodes.KeepsLeadUntil(s.holder, s.Write(), s.Read)
	lastsUntilRead := keepsLead && !s.hasFault(s.holder.Node, witness.Invoked, s.Read.Completed, strikesLater)
	leadsAfterRisk := witness.Invoked > s.riskFrom && s.nodes.IsInCharge(s.Write(), witness)
	return leadsAfterRisk && (s.Read.Precedes(witness) || lastsUntilRead)
}

// isShownBySuccessor finds a write that the leader after the reader has: "n2 leads; read 1 at n2; n3 leads; read 2 at
// n3". A read at a follower would not count, since followers adopt the state of their leader.
func (s *situation) isShownBySuccessor() bool {
	return s.hasEvidence(func(read *histories.Operation) bool {
		return (s.Read.Precedes(read) || s.nodeOf(read) != s.holder.Node) && s.nodes.IsSuccessor(read, s.Read)
	})
}

// appliesLate finds a leader that briefly lacks a write which it has committed itself. A follower may
// acknowledge a write before the leader has applied it, and a path may be a cache.
func (s *situation) appliesLate() bool {
	if !s.heldAllLackedWrites() || s.lag() >= longLag {
		return false
	}
	// A leader that had a fault, or failed a request, may have restarted without the write.
	if s.isAtRisk() || s.nodes.FailedLast(s.Write(), s.Read) {
		return false
	}
	if s.nodes.HasLedAfter(s.holder, s.Read) || s.mayLackInheritedAddition() {
		return false
	}
	wasForwarded := s.Write().Node != s.Read.Node && s.Write().Node != 0 && s.Had == nil
	return (wasForwarded || s.isCache()[s.Read.Path]) && s.isOnlyBehind()
}

// mayLackInheritedAddition reports whether a sum that is too small may lack an addition under another leader, and not the
// recent one that the entry lists. A later sum rules that out only if no addition that timed out can have made up for it.
func (s *situation) mayLackInheritedAddition() bool {
	if s.Next == nil || !s.mayBeMadeUp(s.Key, s.Next) {
		return false
	}
	adds := s.Index.Writes(s.Key)
	first := slices.IndexFunc(adds, func(add written.Entry) bool { return add.Outcome == histories.Happened })
	return !s.nodes.HasSameHolder(s.nodes.HolderOf(adds[first].Operation), adds[first].Operation, s.Write())
}

// isOnlyMissingFromCache finds a path that is known to lag behind its own node, beside a linearizable one:
//
//	read 2 at n2 from the database; read 1 at n2 from its cache; write 3 at n2
//
// The reader must have returned the write since its holder was at risk, and must not have restarted after that. A cache
// that keeps no order may skip a write for good, so there a later linearizable read at any node counts for a brief miss.
// Any other linearizable read of the write only keeps the entry from raising a suspicion. So does a lag of under a
// second, which the cache of a distant client has after most writes.
func (s *situation) isOnlyMissingFromCache() bool {
	if !slices.Contains(s.IsPathLinearizable, true) || !s.isCache()[s.Read.Path] {
		return false
	}
	isLinearizable := func(read *histories.Operation) bool { return s.IsPathLinearizable[read.Path] }
	isOnItsWay := s.Had == nil && s.Next != nil && 0 < s.lag() && s.lag() < briefLag
	s.IsOnlyCached = isOnItsWay || s.hasEvidence(isLinearizable)
	return s.hasEvidence(func(read *histories.Operation) bool {
		isAfterRisk := !s.isAtRisk() || read.Invoked > s.riskFrom
		isAtReader := read.Node == s.Read.Node && read.Node != 0
		mayHaveRestarted := s.hasFault(s.nodeOf(read), read.Invoked, s.Read.Completed, (*recorded.Fault).Kills)
		readerHasWrite := isAfterRisk && isAtReader && !mayHaveRestarted
		wasSkipped := s.Orders == nil && s.IsBrief() && read.Completed > s.Read.Invoked
		return isLinearizable(read) && (readerHasWrite || wasSkipped)
	})
}
