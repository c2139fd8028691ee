package coordination

import (
	"cmp"
	"maps"
	"slices"
	"sort"
)

// The rules prove violations, but they can miss one that only a chain of unknown outcomes shows. So
// a history passes only if it can be replayed. The replay goes through the answers by zxid, and puts
// the ends of sessions and the changes of unknown outcome between them. It takes only steps that the
// service may take, so if it reaches the end, there is an order.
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

// A demand is what an answer needs to have happened before its zxid.
type demand struct {
	by   *op
	kind demandKind
	// For possible, change has an unknown outcome and may take effect from now on.
	change *op
	node   *node
}

// demandKind also orders the demands of one zxid.
type demandKind int

const (
	possible demandKind = iota
	nodeCreated
	nodeGone
	leaderListed
	epochValid
	leaderGone
	leaderElected
)

// scene is the state of the service during a replay.
type scene struct {
	holder  *session // of the node of the election, or nil
	epoch   int64
	atLeast bool // the epoch may be higher, since the answer to its election is unknown
	ended   map[*session]bool
	waiting []demand // possible changes whose epoch has not begun
	changed map[*node]bool
}

type replay struct {
	*check
	lifetimes
	demands []demand
	held    bool // the history has the elections, without which an epoch may begin at any time
	steps   int  // that are left
	reached int  // the furthest demand
}

// explainAll replays the history with reads that are current, and if that fails with reads that lag
// in order.
func (c *check) explainAll(election *op, ordered, current lifetimes) {
	if !slices.ContainsFunc(c.Anomalies, func(a Anomaly) bool { return a.Kind == Stale }) {
		o := c.unexplained(election, current)
		if o == nil {
			return
		}
		c.MaybeStale = o.index
	}
	if o := c.unexplained(election, ordered); o != nil {
		c.Unexplained = o.index
	}
}

// unexplained returns the answer beyond which no replay was found, or nil if there is an order.
func (c *check) unexplained(election *op, l lifetimes) *op {
	r := replay{check: c, lifetimes: l, held: election != nil, demands: c.demands(election, l)}
	r.steps = 1_000_000 + 100*len(r.demands)
	if r.play(&scene{ended: map[*session]bool{}, changed: map[*node]bool{}}, 0) {
		return nil
	}
	return r.demands[r.reached].by
}

// demands returns those of all answers, in order.
func (c *check) demands(election *op, l lifetimes) (all []demand) {
	answers := c.answered.ops
	allow := func(change *op, n *node, unchanged *op) {
		unchanged = l.latest(unchanged)
		if i := sort.Search(len(answers), func(i int) bool { return c.since(change, unchanged, answers[i]) == nil }); i < len(answers) {
			all = append(all, demand{answers[i], possible, change, n})
		}
	}
	for _, n := range c.nodes {
		if !n.create.happened() {
			allow(n.create, n, n.absent)
			all = append(all, demand{by: n.first, kind: nodeCreated, node: n})
		}
		if n.missing != nil && !n.lost {
			for _, attempt := range n.attempts {
				allow(attempt, n, n.last)
			}
			all = append(all, demand{by: n.missing, kind: nodeGone, node: n})
		}
	}
	var elected *op
	for _, o := range answers {
		switch {
		case o.f == Elect:
			all = append(all, demand{by: o, kind: leaderElected})
			elected = o
		case o.epoch > 0 && !o.unfenced:
			all = append(all, demand{by: o, kind: epochValid})
		case o.f == Read && election != nil && o.Key == election.Key:
			kind := leaderGone
			if o.lists(election.name) {
				kind = leaderListed
			}
			for _, by := range slices.Compact([]*op{o, l.latest(o)}) {
				if by.zxid != zxidOf(elected) {
					all = append(all, demand{by: by, kind: kind})
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b demand) int { return cmp.Or(cmp.Compare(a.by.zxid, b.by.zxid), cmp.Compare(a.kind, b.kind)) })
	return all
}

// play reports whether the demands from the one at an index on can be met. It changes the scene.
func (r *replay) play(s *scene, from int) bool {
	for i := from; i < len(r.demands); i++ {
		r.reached = max(r.reached, i)
		if r.steps--; r.steps < 0 {
			return false
		}
		if met, elect := r.meet(s, r.demands[i]); !met {
			return elect && r.elect(s, i)
		}
	}
	return true
}

// meet meets a demand, or else reports whether an election of unknown outcome would help.
func (r *replay) meet(s *scene, d demand) (met, elect bool) {
	switch d.kind {
	case possible:
		s.waiting = append(s.waiting, d)
		r.applyWaiting(s)
	case nodeCreated, nodeGone:
		if !s.changed[d.node] && (d.kind == nodeCreated || !d.node.create.ephemeral || !r.end(s, r.session(d.node.create.session), d.by)) {
			i := slices.IndexFunc(s.waiting, func(w demand) bool { return w.node == d.node })
			if i < 0 {
				return false, false
			}
			if met, elect = r.enter(s, s.waiting[i].change.epoch); !met || !s.changed[d.node] {
				return false, elect
			}
		}
		delete(s.changed, d.node)
	case leaderListed:
		return s.holder != nil && !r.overBy(s.holder, d.by), true
	case epochValid:
		return r.enter(s, d.by.epoch)
	case leaderGone:
		return r.end(s, s.holder, d.by), false
	case leaderElected:
		if d.by.epoch <= s.epoch || !r.end(s, s.holder, d.by) {
			return false, false
		}
		s.holder = r.session(d.by.session)
		s.epoch = d.by.epoch
		s.atLeast = false
		r.applyWaiting(s)
	}
	return true, false
}

// overBy reports whether a read is a final one, by which a closed session has expired.
func (r *replay) overBy(s *session, read *op) bool {
	return read.Invoked > r.final && r.expired(s)
}

// applyWaiting makes the changes that can be made now, and forgets those that never can.
func (r *replay) applyWaiting(s *scene) {
	s.waiting = slices.DeleteFunc(s.waiting, func(d demand) bool {
		switch epoch := d.change.epoch; {
		case s.ended[r.session(d.change.session)], epoch > 0 && epoch < s.epoch:
		case epoch > s.epoch:
			return false
		default:
			s.changed[d.node] = true
			s.atLeast = s.atLeast && epoch == 0
		}
		return true
	})
}

// enter makes an epoch the valid one, or else reports whether an election would help.
func (r *replay) enter(s *scene, epoch int64) (entered, elect bool) {
	if epoch < s.epoch {
		return false, false
	}
	if epoch > s.epoch && r.held && !s.atLeast {
		return false, true
	}
	for s.atLeast = false; s.epoch < epoch; r.applyWaiting(s) {
		next := epoch
		for _, d := range s.waiting {
			if !r.held {
				next = min(next, d.change.epoch)
			}
		}
		s.epoch = next
	}
	return true, false
}

// end ends a session before the zxid of an answer, unless it is known to live then. It may be nil.
func (r *replay) end(s *scene, who *session, by *op) bool {
	if who == nil || s.ended[who] {
		return true
	}
	if who.aliveAt(by.zxid) || slices.ContainsFunc(who.nodes, func(n *node) bool { return !n.orphan && r.latest(n.last).zxid >= by.zxid }) {
		return false
	}
	s.ended[who] = true
	if s.holder == who {
		s.holder = nil
	}
	return true
}

// elect lets each possible candidate win before a demand, and plays on from there. Those whose
// sessions must end first are tried first, and among these the last to ask.
func (r *replay) elect(s *scene, at int) bool {
	by := r.demands[at].by
	if !r.end(s, s.holder, by) {
		return false
	}
	var candidates []*session
	for _, o := range slices.Backward(r.unknownElections) {
		if who := r.session(o.session); !s.ended[who] && r.before(o, by) == nil && !slices.Contains(candidates, who) {
			candidates = append(candidates, who)
		}
	}
	slices.SortStableFunc(candidates, func(a, b *session) int { return cmp.Compare(zxidOf(a.ended), zxidOf(b.ended)) })
	for _, who := range candidates {
		if r.steps -= 1 + (len(s.ended)+len(r.unknownElections))/16; r.steps < 0 {
			break
		}
		next := scene{who, s.epoch + 1, true, maps.Clone(s.ended), slices.Clone(s.waiting), maps.Clone(s.changed)}
		r.applyWaiting(&next)
		if r.play(&next, at) {
			return true
		}
	}
	return false
}
