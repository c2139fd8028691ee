package coordination

import "github.com/stalemate-io/stalemate/histories"

// checkElection checks the election for the node name. Its winner leads for as long as its
// session lives, and its epoch is valid until the next one wins.
func (c *check) checkElection(name string, ops []*op, folder order) {
	var leader *op
	for _, o := range c.answered.ops {
		switch {
		case o.f == Elect:
			c.Elections++
			if leader != nil && o.epoch <= leader.epoch {
				c.report(DualLeader, "an election did not begin a new epoch", leader, o)
			}
			leader = o
		case o.epoch > 0 && leader != nil && o.epoch < leader.epoch:
			c.report(Unfenced, "a leader's change was accepted after its successor had been elected", leader, o)
		}
	}
	leader = nil
	for _, o := range folder.ops {
		if leader != nil && (o.f == Elect || o.f == Read && !o.lists(name)) {
			switch s := c.session(leader.session); {
			case !s.aliveAt(o.zxid):
				s.endedBy(name, leader, o)
			case o.f == Elect:
				c.report(TwoLeaders, "a leader was elected while the session of the one before was alive", leader, s.alive, o)
			default:
				c.report(Lost, name+" is missing while the leader's session is alive", leader, s.alive, o)
				continue
			}
			leader = nil
		}
		if o.f == Elect {
			leader = o
		}
	}
	c.checkLastLeader(name, ops)
}

// checkLastLeader checks that nobody leads in the end if all candidates have closed their sessions.
func (c *check) checkLastLeader(name string, ops []*op) {
	var last, closed *op
	for _, o := range ops {
		if o.f != Elect || o.Outcome == histories.Failed {
			continue
		}
		s := c.session(o.session)
		if !c.expired(s) {
			return
		}
		last, closed = o, s.closed
	}
	for _, o := range ops {
		if o.f == Read && o.Invoked > c.final && o.lists(name) {
			c.report(Orphan, name+" exists after all candidates had closed their sessions and the system had settled", last, closed, o)
			return
		}
	}
}
