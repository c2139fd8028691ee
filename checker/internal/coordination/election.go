package coordination

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checkElection checks the election for the node name. Its winner leads for as long as its
// session lives.
func (c *historyCheck) checkElection(name string, folder answersByZxid) {
	var leader *op
	for _, o := range folder.ops {
		showsLeaderGone := o.f == Elect || (o.f == Read && !o.listsChild(name))
		if leader != nil && showsLeaderGone {
			switch s := c.sessionByID(leader.session); {
			case !s.aliveAt(o.zxid):
				s.endedBy(name, leader, o)
			case o.f == Elect:
				c.reportAnomaly(verdicts.KindTwoLeaders, "a leader was elected while the session of the one before was alive", leader, s.alive, o)
			default:
				c.reportAnomaly(verdicts.KindLost, name+" is missing while the leader's session is alive", leader, s.alive, o)
				continue
			}
			leader = nil
		}
		if o.f == Elect {
			leader = o
		}
	}
}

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
	// leader is the last acknowledged election. holder is the last that was taken to have made the
	// node, which is gone if vacant is set.
	leader, holder *op
	vacant         bool
	// listed is the last read that holder explained, and vacated the last one without the node.
	listed, vacated *op
	// Of the elections of unknown outcome, later were not requested yet, and ready may be used.
	later, ready []*op
	used         map[string]bool // sessions
	// longestLived is the one among all that were requested whose session may end last.
	longestLived *op
}

// followHolders checks that somebody can have held the node whenever it was listed.
func (c *historyCheck) followHolders(name string, folder answersByZxid) {
	s := holderSearch{historyCheck: c, name: name, final: c.firstFinal(folder.ops), vacant: true, later: c.unknownElections, used: map[string]bool{}}
	vacates := func(o *op) bool { return o.f == Elect || (o.f == Read && !o.listsChild(name)) }
	next, reported := 0, false // next is the next answer that vacates
	for n, o := range folder.ops {
		switch {
		case o.f == Elect:
			s.leader = o
			s.holder = o
			s.vacant = false
			reported = false
		case vacates(o):
			s.vacated = o
			s.vacant = s.vacant || !c.sessionByID(s.holder.session).aliveAt(o.zxid)
			reported = false
		case o.f == Read && !reported:
			for next = max(next, n); next < len(folder.ops) && !vacates(folder.ops[next]); {
				next++
			}
			var end *op
			if next < len(folder.ops) {
				end = folder.ops[next]
			}
			if reported = !s.findHolder(o, end); reported {
				s.reportUnheld(o, end)
			}
		}
	}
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

// findHolder finds a session that can have held the node when a read listed it, and reports whether
// there is one. If end is not nil, that session must have ended by the zxid of end.
func (s *holderSearch) findHolder(read, end *op) bool {
	for ; len(s.later) > 0 && s.reachedBeforeRequest(s.later[0], read) == nil; s.later = s.later[1:] {
		s.ready = append(s.ready, s.later[0])
		s.longestLived = s.longerLived(s.longestLived, s.later[0])
	}
	gone := func(elect *op) bool { return s.candidateEnd(elect) != nil && s.candidateEnd(elect).zxid <= read.zxid }
	if s.vacant || gone(s.holder) {
		s.ready = slices.DeleteFunc(s.ready, func(o *op) bool { return s.used[o.session] || gone(o) })
		possible := slices.DeleteFunc(slices.Clone(s.ready), func(o *op) bool { return end != nil && s.sessionLivedAt(s.sessionByID(o.session), end) })
		if len(possible) == 0 {
			return false
		}
		s.holder = slices.MinFunc(possible, func(a, b *op) int { return cmp.Compare(zxidOf(s.candidateEnd(a)), zxidOf(s.candidateEnd(b))) })
		s.vacant = false
		s.used[s.holder.session] = true
		if s.leader != nil {
			read.deposed = s.leader.epoch
			read.succession = []*op{s.leader, s.candidateEnd(s.leader), s.holder}
		}
	}
	s.listed = read
	last := s.leader
	if last == nil || last.zxid < read.zxid {
		last = s.longerLived(last, s.longestLived)
	}
	read.noteOutlivedSession(s.sessionByID(last.session).ended)
	return true
}

// reportUnheld reports a read for which no holder is left. end is as in findHolder.
func (s *holderSearch) reportUnheld(read, end *op) {
	elect := cmp.Or(s.holder, s.longestLived)
	if elect == nil {
		s.reportAnomaly(verdicts.KindPhantom, s.name+" exists, but no election can have made it", read)
		return
	}
	switch session, over := s.sessionByID(elect.session), s.candidateEnd(elect); {
	case zxidOf(over) > read.zxid && s.holder == nil:
		s.reportAnomaly(verdicts.KindLost, s.name+" goes missing later, while the session of each possible leader is alive", elect, session.alive, end, read)
	case zxidOf(over) > read.zxid:
		s.reportAnomaly(verdicts.KindOrphan, s.name+" exists again, and no further election can have made it", elect, s.listed, s.vacated, read)
	case over == session.ended:
		s.reportAnomaly(verdicts.KindOrphan, s.name+" exists after the leader's session had ended, as the absence of "+session.gone+" shows, and no further election can have made it", elect, session.had, over, read)
	default:
		s.reportAnomaly(verdicts.KindOrphan, s.name+" exists after all candidates had closed their sessions and the system had settled", elect, session.closed, cmp.Or(s.firstFinal([]*op{read}), over), read)
	}
}

// begunEpoch is an answer that shows that all epochs below one are over.
type begunEpoch struct {
	by    *op
	epoch int64
}

// firstAnswerAfterEpoch returns the answer with the lowest zxid that shows the end of an epoch, or nil.
func (c *historyCheck) firstAnswerAfterEpoch(epoch int64) *op {
	if n := sort.Search(len(c.epochs), func(n int) bool { return c.epochs[n].epoch > epoch }); epoch > 0 && n < len(c.epochs) {
		return c.epochs[n].by
	}
	return nil
}

// checkEpochs checks that each election begins a new epoch, which is valid until the next one.
// hasElections is set if the history records the elections.
//
//	create k/a in epoch 2  zxid 1
//	create k/b in epoch 1  zxid 2
//
// The first change shows that epoch 2 had begun by zxid 1, even if no election is recorded. Epochs
// only rise, so the service had to refuse the second.
func (c *historyCheck) checkEpochs(hasElections bool) {
	var newest begunEpoch
	for _, o := range c.answered.ops {
		if o.f == Elect {
			c.Elections++
			if o.epoch <= newest.epoch {
				c.reportAnomaly(verdicts.KindDualLeader, "an election did not begin a new epoch", newest.by, o)
			}
		}
		epoch := o.epoch
		if o.deposed > 0 {
			epoch = o.deposed + 1
		}
		if epoch > newest.epoch {
			newest = begunEpoch{o, epoch}
			c.epochs = append(c.epochs, newest)
		}
	}
	var won int64
	for _, o := range c.answered.ops {
		switch fence := c.firstAnswerAfterEpoch(o.epoch); {
		case o.f == Elect:
			won = max(won, o.epoch)
		case fence != nil && fence.zxid <= o.zxid:
			o.unfenced = true
			c.reportAnomaly(verdicts.KindUnfenced, "a leader's change was accepted after its successor had been elected", fence, o)
		case hasElections && o.epoch > won && !c.mayFollowUnknownElection(o):
			c.reportAnomaly(verdicts.KindUnfenced, "a change was accepted in an epoch that nobody had won", o)
		}
	}
}

// mayFollowUnknownElection reports whether an election of unknown outcome was requested in time to precede an answer.
func (c *historyCheck) mayFollowUnknownElection(o *op) bool {
	return len(c.unknownElections) > 0 && c.reachedBeforeRequest(c.unknownElections[0], o) == nil
}
