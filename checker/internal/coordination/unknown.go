package coordination

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A change of unknown outcome may explain why a node appears or goes. But it took effect after it
// was requested, and after the last answer that shows the node as it was before. If its session or
// its epoch was over by then, the system had to refuse it.
//
//	elect in session s     zxid 1, epoch 1
//	elect in session t     zxid 5, epoch 2
//	create k/a in epoch 1  unknown outcome
//	read k                 zxid 6, lists a
//
// The read shows that the create took effect, but it was requested when epoch 1 was over. Had it been
// requested before the second election, it could have taken effect in time, and the history would pass.
//
// These rules report only what every order contradicts. They follow one such change at a time, so
// they can miss a contradiction that arises only from the choices for several nodes together.
// Such a history is undecided: see replay.go.

// observedChange is a change that happened, and an answer that lacks it, or nil.
type observedChange struct{ change, unchanged *op }

// rejectionReason says why a change cannot have taken effect.
type rejectionReason struct {
	fenced bool // by its epoch, or else by its session
	// The answer over shows the end of the epoch or session. The answer since shows that the change
	// came after that end.
	over, since *op
}

// showsLater returns an answer that proves that a change took effect after the zxid of the answer
// other, or nil. There are two such proofs. The answer unchanged, which may be nil, still lacks the
// change at that zxid or a higher one. Or that zxid had been reached before the change was requested.
func (c *historyCheck) showsLater(change, unchanged, other *op) *op {
	if unchanged != nil && other.zxid <= unchanged.zxid {
		return unchanged
	}
	return c.reachedBeforeRequest(change, other)
}

// obstacleTo returns what forbids a change that took effect after the answer unchanged.
func (c *historyCheck) obstacleTo(change, unchanged *op) (o rejectionReason, found bool) {
	for _, o := range []rejectionReason{{fenced: true, over: c.firstAnswerAfterEpoch(change.epoch)}, {over: c.sessionByID(change.session).ended}} {
		if o.over == nil {
			continue
		}
		if o.since = c.showsLater(change, unchanged, o.over); o.since != nil {
			return o, true
		}
	}
	return o, false
}

// possibleDeletes returns the deletes of unknown outcome that can explain why a node is missing.
func (c *historyCheck) possibleDeletes(n *folderEntry) []*op {
	return slices.DeleteFunc(slices.Clone(n.attempts), func(attempt *op) bool {
		_, found := c.obstacleTo(attempt, n.last)
		return found || c.reachedBeforeRequest(attempt, n.missing) != nil
	})
}

// mayHaveExpired reports whether the end of its session can explain why a node is missing.
func (c *historyCheck) mayHaveExpired(n *folderEntry) bool {
	return n.create.ephemeral && !c.sessionLivedAt(c.sessionByID(n.create.session), n.missing)
}

// explainAbsence notes what follows for sessions if there is only one way in which a node can have
// gone. If no delete can have removed it, its session has ended. If its session cannot have ended and
// only one delete is possible, that delete took effect, so the session that sent it was alive then.
func (c *historyCheck) explainAbsence(n *folderEntry) {
	if !c.mayBeDeleted(n) || n.existsAt(n.missing.zxid) {
		return
	}
	switch deletes, expired := c.possibleDeletes(n), c.mayHaveExpired(n); {
	case len(deletes) == 0 && expired:
		c.sessionByID(n.create.session).endedBy(n.name, n.first, n.missing)
	case len(deletes) == 1 && !expired:
		s := c.sessionByID(deletes[0].session)
		s.shown = append(s.shown, observedChange{deletes[0], n.last})
	}
}

// checkUnknownChanges checks the changes of unknown outcome that a node needs.
func (c *historyCheck) checkUnknownChanges(n *folderEntry) {
	if !n.create.happened() {
		switch o, found := c.obstacleTo(n.create, n.absent); {
		case o.fenced:
			c.reportAnomaly(verdicts.KindUnfenced, n.name+" was created by a leader after its successor had been elected", n.create, o.over, o.since, n.first)
		case found && !n.create.ephemeral: // which is an orphan
			c.reportAnomaly(verdicts.KindPhantom, n.name+" was created after the session that asked for it had ended", c.sessionByID(n.create.session).had, n.create, o.over, o.since, n.first)
		}
	}
	needsUnknownDelete := c.mayBeDeleted(n) && !n.existsAt(n.missing.zxid) && !c.mayHaveExpired(n)
	if !needsUnknownDelete || len(c.possibleDeletes(n)) > 0 {
		return
	}
	if o, _ := c.obstacleTo(n.attempts[0], n.last); o.fenced {
		c.reportAnomaly(verdicts.KindUnfenced, n.name+" was deleted by a leader after its successor had been elected", n.attempts[0], o.over, o.since, n.missing)
	} else {
		c.reportLost(n, " is missing, and the session that asked to delete it had ended before",
			n.first, c.sessionByID(n.attempts[0].session).had, n.attempts[0], o.over, o.since, n.missing)
	}
}
