package missed

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has the rules of the table that prove a loss. Each adds the lost writes to Entry.Lost. They count only
// the writes that a read lacks in every order, so a sum proves nothing.

// isLostAtNextLeader finds a leader that went on without a write:
//
//	n2 leads; write y=5 at n2; read 1 at n2
//
// A leader applies what it has inherited before it acknowledges a write of its own. So n2 will never get
// the 2. The same goes for a write that n1 acknowledged as a deposed leader, at whatever time.
func (s *situation) isLostAtNextLeader() bool {
	if s.OwnWrite == nil || s.Had != nil || s.RecordOverrulesReads(s.Key) {
		return false
	}
	if lost := s.lostAtNextLeader(); len(lost) > 0 && !s.isCache()[s.Read.Path] {
		s.Lost = lost
	}
	return s.Lost != nil
}

// findOwnWrite returns the value of Entry.OwnWrite. A node that shows a change of leader may be only a cache of the
// store that has the change, and a node that has restarted may still replay its log.
func (s *situation) findOwnWrite() *histories.Operation {
	own := s.nodes.AckAsNextLeader(s.holder, s.Write(), s.Read)
	if own == nil || s.Timeline.Scopes.NamesLeaders(s.Read) || s.mayLeadOnlyOtherKeys() {
		return nil
	}
	killsReaderLater := func(f *recorded.Fault) bool { return f.MayKill() && f.Start > own.Invoked }
	if s.hasFault(s.nodeOf(s.Read), own.Invoked, s.Read.Completed, killsReaderLater) {
		return nil
	}
	return own
}

func (s *situation) lostAtNextLeader() (lost []*histories.Operation) {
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
		hasSurvived := false
		for read := range s.source.showing(s.Lacked[i : i+1]) {
			isOnOldSide := (s.nodeOf(read) == holder.Node && !s.nodes.IsSuccessor(read, s.Read)) || s.isCutOffWithHolder(read)
			if hasSurvived = read.Node == s.Read.Node || (s.Read.Precedes(read) && !isOnOldSide); hasSurvived {
				break
			}
		}
		switch {
		case hasSurvived && s.hasWritesThatReplace(): // the earlier writes may simply have been overwritten
			lost = nil
		case !hasSurvived && s.source.certainlyLacks(s.Read, write):
			lost = append(lost, write.Operation)
		}
	}
	return lost
}

// isLostAtFinalReads finds the writes that all final reads lack, of which the entry has one:
//
//	the system settles; read 1 at n2; read 1 at n3
//
// Nothing lags once the system has settled.
func (s *situation) isLostAtFinalReads() bool {
	if s.Read.Invoked <= s.final || !s.isSettled || s.RecordOverrulesReads(s.Key) {
		return false
	}
	finalReads := s.informativeFinalReads()
	provenEarlier := len(s.Lost)
	for _, write := range slices.Backward(s.allLacked) {
		// The event "final-reads" may share its position with an acknowledgement.
		if write.Outcome != histories.Happened || write.Completed > s.final || !s.source.certainlyLacks(s.Read, write) {
			continue
		}
		mayHaveWrite := func(read *histories.Operation) bool { return !s.source.certainlyLacks(read, write) }
		isCachedElsewhere := s.Timeline.Scopes.NamesLeaders(s.Read) && s.IsOnRecord(s.Key, write)
		if !slices.ContainsFunc(finalReads, mayHaveWrite) && !isCachedElsewhere && !s.isHeldBySilentNode(write, finalReads) {
			s.Lost = append(s.Lost, write.Operation)
		} else if s.hasWritesThatReplace() { // the earlier writes may simply have been overwritten
			break
		}
	}
	if provenEarlier == 0 && len(s.Lost) > 0 {
		s.OwnWrite = nil
	}
	return len(s.Lost) > provenEarlier
}

// informativeFinalReads returns the final reads of the key. It leaves out each that returned a write made after the
// system had settled, since that write hides what the register held.
func (s *situation) informativeFinalReads() (reads []*histories.Operation) {
	register := s.Index.Register(s.Key)
	for _, read := range written.InvokedBetween(s.Index.Reads(s.Key), s.final+1, histories.Open) {
		if !s.hasWritesThatReplace() || register == nil || register.StateReadBy(read).Begun < s.final {
			reads = append(reads, read.Operation)
		}
	}
	return reads
}

// isHeldBySilentNode reports whether a node has returned a write, and answered no final read. If nothing has happened
// to that node or to the holder, the write is probably still there, and the other nodes are stuck.
func (s *situation) isHeldBySilentNode(write written.Entry, finalReads []*histories.Operation) bool {
	if s.isAtRisk() {
		return false
	}
	for read := range s.source.showing([]written.Entry{write}) {
		hasAnswered := slices.ContainsFunc(finalReads, func(final *histories.Operation) bool { return final.Node == read.Node })
		if !hasAnswered && read.Node != 0 && !s.hasFault(s.nodeOf(read), read.Invoked, s.Read.Completed, isAnyFault) {
			return true
		}
	}
	return false
}
