package coordination

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The rules prove violations, but they can miss one that only a chain of unknown outcomes shows. So
// a history passes only if it can be replayed. The replay goes through the answers by zxid, and puts
// the ends of sessions and the changes of unknown outcome between them. It takes only steps that the
// service may take, so if it reaches the end, there is an order.
//
// This history breaks no rule, but has no replay:
//
//	elect in session s     zxid 1, epoch 1
//	elect in session t     unknown outcome
//	create k/a in epoch 2  zxid 5
//	create i/c by s        zxid 6
//
// Only t can have begun epoch 2, and it can have won only after s had ended. But s is alive at zxid 6.
// Without the last line, the replay ends s and lets t win before zxid 5.
//
// A node is created or deleted as soon as that can be, which never harms. A session ends, and an
// election is won, only when an answer needs that. The one choice left is who wins, and each
// candidate is tried. A replay that fails proves nothing: it may run out of steps, or need an
// epoch that no answer tells.
//
// What a read shows must hold at its own zxid, and also at the end of its lifetime (reads.go). The
// read takes effect there, after all that its reader had seen. Without that, the end of a session
// could be put before a read that still lists its nodes, and the read would pass as current.
//
// A history with anomalies is replayed too, because a policy may allow them. The replay does not ask
// why a lost node went, why an orphan stayed, or why a change got past its fence. Other anomalies may
// stop it, and then the history is not said to hold apart from them.

// precondition is what an answer needs to have happened before its zxid.
type precondition struct {
	by   *op
	kind demandKind
	// For changePossible, change has an unknown outcome and may take effect from now on.
	change *op
	node   *folderEntry
}

// demandKind also orders the demands of one zxid.
type demandKind int

const (
	changePossible demandKind = iota
	nodeCreated
	nodeGone
	leaderListed
	epochValid
	leaderGone
	leaderElected
)

// serviceState is the state of the service during a replay.
type serviceState struct {
	zxid             int64    // of the answer whose demand is being satisfied
	holder           *session // of the node of the election, or nil
	epoch            int64
	epochMayBeHigher bool // set after an election of unknown outcome, which does not tell its epoch
	ended            map[*session]bool
	waiting          []precondition       // possible changes whose epoch has not begun
	changed          map[*folderEntry]*op // the change of unknown outcome that was made last
}

// orderSearch is one search for an order that satisfies all preconditions.
type orderSearch struct {
	*historyCheck
	snapshotLifetimes
	demands      []precondition
	hasElections bool       // the history has the elections, without which an epoch may begin at any time
	steps        int        // that are left
	reached      int        // the furthest demand
	decisions    []decision // that have led to the present state
}

// explainAll replays the history with reads that are current, and if that fails with reads that lag
// in order.
func (c *historyCheck) explainAll(election *op, ordered, current snapshotLifetimes) {
	if !slices.ContainsFunc(c.Anomalies, func(a Anomaly) bool { return a.Kind == verdicts.KindStale }) {
		o := c.firstUnexplainedAnswer(election, current)
		if o == nil {
			return
		}
		c.MaybeStale = o.index
	}
	if o := c.firstUnexplainedAnswer(election, ordered); o != nil {
		c.Unexplained = o.index
	}
}

// firstUnexplainedAnswer returns the answer beyond which no replay was found. If there is an order, it returns nil and
// sets c.HiddenSteps.
func (c *historyCheck) firstUnexplainedAnswer(election *op, l snapshotLifetimes) *op {
	r := orderSearch{historyCheck: c, snapshotLifetimes: l, hasElections: election != nil, demands: c.collectDemands(election, l)}
	r.steps = 1_000_000 + 100*len(r.demands)
	if r.playFrom(&serviceState{ended: map[*session]bool{}, changed: map[*folderEntry]*op{}}, 0) {
		c.HiddenSteps = r.hiddenSteps()
		return nil
	}
	return r.demands[r.reached].by
}

// collectDemands returns what the answers need to have happened, sorted by zxid. For example, the
// first read to list a node needs the node's creation, if that has an unknown outcome. The result
// also marks the answer from which on each such change is possible.
func (c *historyCheck) collectDemands(election *op, l snapshotLifetimes) (all []precondition) {
	answers := c.answered.ops
	allow := func(change *op, n *folderEntry, unchanged *op) {
		unchanged = l.atLastZxid(unchanged)
		if i := sort.Search(len(answers), func(i int) bool { return c.showsLater(change, unchanged, answers[i]) == nil }); i < len(answers) {
			all = append(all, precondition{answers[i], changePossible, change, n})
		}
	}
	for _, n := range c.nodes {
		if !n.create.happened() {
			allow(n.create, n, n.absent)
			all = append(all, precondition{by: n.first, kind: nodeCreated, node: n})
		}
		if n.missing != nil && !n.lost {
			for _, attempt := range n.attempts {
				allow(attempt, n, n.last)
			}
			all = append(all, precondition{by: n.missing, kind: nodeGone, node: n})
		}
	}
	var elected *op
	for _, o := range answers {
		switch {
		case o.f == Elect:
			all = append(all, precondition{by: o, kind: leaderElected})
			elected = o
		case o.epoch > 0 && !o.unfenced:
			all = append(all, precondition{by: o, kind: epochValid})
		case o.f == Read && election != nil && o.Key == election.Key:
			kind := leaderGone
			if o.listsChild(election.name) {
				kind = leaderListed
			}
			if o.zxid != zxidOf(elected) {
				all = append(all, precondition{by: o, kind: kind})
			}
			// Unlike other nodes, this one can go and come back, so the end of the lifetime does not stand for all of it.
			for _, zxid := range l.later[o] {
				all = append(all, precondition{by: o.movedTo(zxid), kind: kind})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b precondition) int {
		return cmp.Or(cmp.Compare(a.by.zxid, b.by.zxid), cmp.Compare(a.kind, b.kind))
	})
	return all
}

// playFrom reports whether the demands from the index from on can all be satisfied. It changes s.
func (r *orderSearch) playFrom(s *serviceState, from int) bool {
	for i := from; i < len(r.demands); i++ {
		r.reached = max(r.reached, i)
		if r.steps--; r.steps < 0 {
			return false
		}
		s.zxid = r.demands[i].by.zxid
		if satisfied, needsElection := r.satisfyDemand(s, r.demands[i]); !satisfied {
			return needsElection && r.tryCandidates(s, i)
		}
	}
	return true
}

// satisfyDemand changes s so that a demand holds. If it cannot, it reports whether an election of unknown
// outcome might help.
func (r *orderSearch) satisfyDemand(s *serviceState, d precondition) (satisfied, needsElection bool) {
	switch d.kind {
	case changePossible:
		s.waiting = append(s.waiting, d)
		r.applyWaiting(s)
	case nodeCreated, nodeGone:
		isSatisfied := s.changed[d.node] != nil
		// An ephemeral node is also gone if its session can end here.
		if !isSatisfied && d.kind == nodeGone && d.node.create.ephemeral {
			isSatisfied = r.endSession(s, r.sessionByID(d.node.create.session), d.by)
		}
		if !isSatisfied {
			i := slices.IndexFunc(s.waiting, func(w precondition) bool { return w.node == d.node })
			if i < 0 {
				return false, false
			}
			if satisfied, needsElection = r.enterEpoch(s, s.waiting[i].change.epoch); !satisfied || s.changed[d.node] == nil {
				return false, needsElection
			}
		}
		if change := s.changed[d.node]; change != nil {
			r.decide(s, decision{needed: change, node: d.node})
		}
		delete(s.changed, d.node)
	case leaderListed:
		return s.holder != nil && !r.expiredBefore(s.holder, d.by), true
	case epochValid:
		return r.enterEpoch(s, d.by.epoch)
	case leaderGone:
		return r.endSession(s, s.holder, d.by), false
	case leaderElected:
		if d.by.epoch <= s.epoch || !r.endSession(s, s.holder, d.by) {
			return false, false
		}
		s.holder = r.sessionByID(d.by.session)
		s.epoch = d.by.epoch
		s.epochMayBeHigher = false
		r.decide(s, decision{won: d.by})
		r.applyWaiting(s)
	}
	return true, false
}

// expiredBefore reports whether a session must have expired before a read began. That is so if the
// session was closed before the system settled, and the read is a final one. An earlier read may
// still list the session's nodes, since a closed session takes time to expire.
func (r *orderSearch) expiredBefore(s *session, read *op) bool {
	return read.Invoked > r.final && r.mustHaveExpired(s)
}

// applyWaiting makes the changes that can be made now, and forgets the changes that can never be made.
func (r *orderSearch) applyWaiting(s *serviceState) {
	s.waiting = slices.DeleteFunc(s.waiting, func(d precondition) bool {
		switch epoch := d.change.epoch; {
		case s.ended[r.sessionByID(d.change.session)], epoch > 0 && epoch < s.epoch:
		case epoch > s.epoch:
			return false
		default:
			s.changed[d.node] = d.change
			s.epochMayBeHigher = s.epochMayBeHigher && epoch == 0
		}
		return true
	})
}

// enterEpoch makes an epoch the current one. If it cannot, it reports whether an election of unknown
// outcome might help. None helps for an epoch that is over, since epochs only rise.
func (r *orderSearch) enterEpoch(s *serviceState, epoch int64) (entered, needsElection bool) {
	if epoch < s.epoch {
		return false, false
	}
	if epoch > s.epoch && r.hasElections && !s.epochMayBeHigher {
		return false, true
	}
	for s.epochMayBeHigher = false; s.epoch < epoch; r.applyWaiting(s) {
		next := epoch
		for _, d := range s.waiting {
			if !r.hasElections {
				next = min(next, d.change.epoch)
			}
		}
		s.epoch = next
		r.decide(s, decision{})
	}
	return true, false
}

// endSession ends a session before the zxid of the answer by, and reports whether that is possible.
// It is not if a change or a node of the session shows that it was alive at that zxid. A nil session
// needs no ending.
func (r *orderSearch) endSession(s *serviceState, who *session, by *op) bool {
	if who == nil || s.ended[who] {
		return true
	}
	if who.aliveAt(by.zxid) || slices.ContainsFunc(who.nodes, func(n *folderEntry) bool { return !n.orphan && r.atLastZxid(n.last).zxid >= by.zxid }) {
		return false
	}
	s.ended[who] = true
	r.decide(s, decision{ended: who})
	if s.holder == who {
		s.holder = nil
	}
	return true
}

// tryCandidates lets each possible candidate in turn win an election before the demand at the index
// at, and reports whether the replay can be finished from there. It first tries the candidates whose
// sessions must end first, and among these the one that asked last.
func (r *orderSearch) tryCandidates(s *serviceState, at int) bool {
	by := r.demands[at].by
	if !r.endSession(s, s.holder, by) {
		return false
	}
	var candidates []*op // one election for each session
	for _, o := range slices.Backward(r.unknownElections) {
		isOfSameSession := func(other *op) bool { return other.session == o.session }
		if !s.ended[r.sessionByID(o.session)] && r.reachedBeforeRequest(o, by) == nil && !slices.ContainsFunc(candidates, isOfSameSession) {
			candidates = append(candidates, o)
		}
	}
	end := func(elect *op) int64 { return zxidOf(r.sessionByID(elect.session).ended) }
	slices.SortStableFunc(candidates, func(a, b *op) int { return cmp.Compare(end(a), end(b)) })
	decided := len(r.decisions)
	for _, elect := range candidates {
		if r.steps -= 1 + (len(s.ended)+len(r.unknownElections))/16; r.steps < 0 {
			break
		}
		next := serviceState{s.zxid, r.sessionByID(elect.session), s.epoch + 1, true, maps.Clone(s.ended), slices.Clone(s.waiting), maps.Clone(s.changed)}
		r.decisions = r.decisions[:decided]
		r.decide(&next, decision{won: elect})
		r.applyWaiting(&next)
		if r.playFrom(&next, at) {
			return true
		}
	}
	return false
}
