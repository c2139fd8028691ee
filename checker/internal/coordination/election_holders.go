package coordination

import (
	"cmp"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks that the ephemeral node of an election has an owner whenever a read lists it. That owner, the holder,
// is a living session: the last acknowledged winner, or a candidate, which is a session whose election has an unknown
// outcome. The node disappears only when its session ends. So a session holds the node at most once, and has ended by
// the time the node is next missing or won by another.
//
// In this example, the election is for the node l in the folder e. A zxid is a place in the order of all changes.
//
//	elect in session t  unknown outcome
//	read e              zxid 1, lists l
//	read e              zxid 2, lacks l
//	read e              zxid 3, lists l
//
// The election of t explains the first read, and the second read shows that t has ended. No candidate
// is left for the third, so the node is an orphan.
//
// If several candidates could explain a read, the search takes the one whose session must end first. It never has to
// undo that choice, since the other candidates can explain every later read that this one could.

// holderSearch is the state of the search for the sessions that held the node of the election.
type holderSearch struct {
	*historyCheck
	name  string // of the election's node
	final *op    // the first read of the folder after the system had settled, or nil
	// leader is the last acknowledged election, or nil.
	leader *op
	// holder is the last election that was taken to have made the node, or nil. Its outcome may be unknown. vacant is
	// set if there is none, or if its node is gone.
	holder *op
	vacant bool
	// listed is the last read that holder explained, and vacated the last one without the node.
	listed, vacated *op
	// The candidates are the elections of unknown outcome. Those in later were requested too late for the reads so far,
	// and those in ready may become the holder.
	later, ready []*op
	used         map[string]bool // the sessions of the candidates that have become the holder
	// longestLived is the candidate, among all that have left later, whose session may end last.
	longestLived *op
}

// followHolders checks that some session can have held the node whenever it was listed. folder has the answers about the
// node's parent. It uses the ends of sessions that checkElection and explainAbsence have recorded, so it runs after them.
func (c *historyCheck) followHolders(name string, folder answersByZxid) {
	s := holderSearch{historyCheck: c, name: name, final: c.firstFinal(folder.ops), vacant: true, later: c.unknownElections, used: map[string]bool{}}
	nextGone := 0       // the index of the next answer that shows the node gone; it only moves forward
	isReported := false // of consecutive reads that list the node without a holder, only the first is reported
	for n, o := range folder.ops {
		switch {
		case o.f == Elect:
			s.leader = o
			s.holder = o
			s.vacant = false
			isReported = false
		case o.showsNodeGone(name):
			// If the holder's session is known to be still alive, the read is wrong, and the holder stays.
			s.vacated = o
			s.vacant = s.vacant || !c.sessionByID(s.holder.session).aliveAt(o.zxid)
			isReported = false
		case o.f == Read && !isReported:
			nextGone = max(nextGone, n)
			for nextGone < len(folder.ops) && !folder.ops[nextGone].showsNodeGone(name) {
				nextGone++
			}
			var end *op
			if nextGone < len(folder.ops) {
				end = folder.ops[nextGone]
			}
			if !s.findHolder(o, end) {
				s.reportUnheld(o, end)
				isReported = true
			}
		}
	}
}

// findHolder finds a session that can have held the node when a read listed it, and reports whether
// there is one. end is the next answer that shows the node gone, or nil. A new holder must have ended by then.
func (s *holderSearch) findHolder(read, end *op) bool {
	s.admitCandidates(read)
	needsNewHolder := s.vacant || s.hasEndedBy(s.holder, read)
	if needsNewHolder && !s.chooseHolder(read, end) {
		return false
	}
	s.listed = read
	// Note when the listed node disappeared at the latest, which may show that the read was stale. The node may belong to
	// the leader or to any candidate, so take the session that ends last. But a read with the zxid of the leader's
	// election can only show the leader's node.
	last := s.leader
	if last == nil || last.zxid < read.zxid {
		last = s.longerLived(last, s.longestLived)
	}
	read.noteOutlivedSession(s.sessionByID(last.session).ended)
	return true
}

// admitCandidates moves the candidates that were requested in time for a read from later to ready.
func (s *holderSearch) admitCandidates(read *op) {
	for len(s.later) > 0 && s.reachedBeforeRequest(s.later[0], read) == nil {
		s.ready = append(s.ready, s.later[0])
		s.longestLived = s.longerLived(s.longestLived, s.later[0])
		s.later = s.later[1:]
	}
}

// chooseHolder makes the possible candidate that must end first the holder, and reports whether there is one. The
// arguments mean the same as in findHolder.
func (s *holderSearch) chooseHolder(read, end *op) bool {
	s.ready = slices.DeleteFunc(s.ready, func(o *op) bool { return s.used[o.session] || s.hasEndedBy(o, read) })
	livesTooLong := func(o *op) bool { return end != nil && s.sessionLivedAt(s.sessionByID(o.session), end) }
	possible := slices.DeleteFunc(slices.Clone(s.ready), livesTooLong)
	if len(possible) == 0 {
		return false
	}
	s.holder = slices.MinFunc(possible, func(a, b *op) int { return cmp.Compare(zxidOf(s.candidateEnd(a)), zxidOf(s.candidateEnd(b))) })
	s.vacant = false
	s.used[s.holder.session] = true
	if s.leader != nil { // the read shows that the leader has a successor, which checkEpochs needs to know
		read.deposed = s.leader.epoch
		read.succession = []*op{s.leader, s.candidateEnd(s.leader), s.holder}
	}
	return true
}

// hasEndedBy reports whether the session of an election can no longer hold the node at the zxid of a read.
func (s *holderSearch) hasEndedBy(elect, read *op) bool {
	end := s.candidateEnd(elect)
	return end != nil && end.zxid <= read.zxid
}

// candidateEnd returns the first answer by whose zxid the session of an election must have ended, or nil. That is an
// answer which lacks one of the session's nodes or, for a session that was closed in time to expire, the first final read.
func (s *holderSearch) candidateEnd(elect *op) *op {
	session := s.sessionByID(elect.session)
	hadExpired := s.final != nil && s.mustHaveExpired(session)
	if hadExpired && (session.ended == nil || s.final.zxid < session.ended.zxid) {
		return s.final
	}
	return session.ended
}

// zxidOf returns the zxid of an answer. For nil it returns a zxid above all others.
func zxidOf(o *op) int64 {
	if o == nil {
		return math.MaxInt64
	}
	return o.zxid
}

// longerLived returns whichever of two elections has the session that may end later. Either may be nil.
func (s *holderSearch) longerLived(a, b *op) *op {
	if a == nil || (b != nil && zxidOf(s.sessionByID(b.session).ended) > zxidOf(s.sessionByID(a.session).ended)) {
		return b
	}
	return a
}

// reportUnheld reports a read for which no holder is left. end is as in findHolder.
func (s *holderSearch) reportUnheld(read, end *op) {
	elect := cmp.Or(s.holder, s.longestLived)
	if elect == nil {
		s.reportAnomaly(verdicts.KindPhantom, s.name+" exists, but no election can have made it", read)
		return
	}
	session := s.sessionByID(elect.session)
	over := s.candidateEnd(elect)
	mayLiveAtRead := zxidOf(over) > read.zxid
	switch {
	case mayLiveAtRead && s.holder == nil: // a candidate could have made the node, but lives on after it is gone
		s.reportAnomaly(verdicts.KindLost, s.name+" goes missing later, while the session of each possible leader is alive", elect, session.alive, end, read)
	case mayLiveAtRead: // the holder may still live, but its node was gone before
		s.reportAnomaly(verdicts.KindOrphan, s.name+" exists again, and no further election can have made it", elect, s.listed, s.vacated, read)
	case over == session.ended: // an answer showed the end of the session
		s.reportAnomaly(verdicts.KindOrphan, s.name+" exists after the leader's session had ended, as the absence of "+session.gone+" shows, and no further election can have made it", elect, session.had, over, read)
	default: // the session was closed, and had to expire before the final reads
		s.reportAnomaly(verdicts.KindOrphan, s.name+" exists after all candidates had closed their sessions and the system had settled", elect, session.closed, cmp.Or(s.firstFinal([]*op{read}), over), read)
	}
}
