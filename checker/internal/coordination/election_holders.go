package coordination

import (
	"cmp"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Whenever a read lists the node of the election, a living session holds it: the last winner that
// is known, or one whose election has an unknown outcome. The node goes only with its session. So
// a session holds it once, and has ended when the node is next missing or won by another.
//
//	elect in session t  unknown outcome
//	read e              zxid 1, lists l
//	read e              zxid 2, lacks l
//	read e              zxid 3, lists l
//
// The election of t explains the first read, and the second read shows that t has ended. No candidate
// is left for the third, so the node is an orphan.
//
// Each read that needs a holder gets the possible one that must end first. No other choice is
// better, since the remaining ones can do for later reads all that it could.

// holderSearch is the state of the search for the sessions that held the node of the election.
type holderSearch struct {
	*historyCheck
	name  string
	final *op // the first final read of the folder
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

// followHolders checks that somebody can have held the node whenever it was listed.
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
	// The read may show the node of the leader or of any candidate, so it is only known to outlive the one that ends
	// last. If it has the zxid of the leader's election, it shows the leader's node.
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
// arguments are those of findHolder.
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

// candidateEnd returns the answer from whose zxid on a candidate cannot hold the node, or nil.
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

// longerLived returns the election whose session may end later. One of them may be nil.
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
