package coordination

import (
	"sort"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks fencing. A change may name the epoch of the leader that requests it, and the service must refuse it
// once a later epoch has begun. Answers are compared by their zxid, which is their place in the order of all changes.

// begunEpoch records that an epoch has begun, so that all lower epochs are over.
type begunEpoch struct {
	by    *op // the answer that shows it
	epoch int64
}

// checkEpochs checks that each election begins a new epoch, which is valid until the next one.
// hasElections is set if the history records the elections. In that case followHolders must have run, since it marks the
// reads that show a change of leader (op.deposed).
//
//	create k/a in epoch 2  zxid 1
//	create k/b in epoch 1  zxid 2
//
// The first change shows that epoch 2 had begun by zxid 1, even if no election is recorded. Epochs
// only rise, so the service had to refuse the second.
func (c *historyCheck) checkEpochs(hasElections bool) {
	c.collectEpochs()
	c.checkFencing(hasElections)
}

// collectEpochs fills c.epochs with the first answer that shows each higher epoch. It also counts the elections, and
// reports those that begin no new epoch.
func (c *historyCheck) collectEpochs() {
	var newest begunEpoch
	for _, o := range c.answered.ops {
		if o.f == Elect {
			c.Elections++
			if o.epoch <= newest.epoch {
				c.reportAnomaly(verdicts.KindDualLeader, "an election did not begin a new epoch", newest.by, o)
			}
		}
		epoch := o.epoch
		if o.deposed > 0 { // followHolders found that this read shows a successor, whose epoch is at least the next
			epoch = o.deposed + 1
		}
		if epoch > newest.epoch {
			newest = begunEpoch{o, epoch}
			c.epochs = append(c.epochs, newest)
		}
	}
}

// checkFencing reports the changes that were accepted in an epoch that was over, or that nobody had won.
func (c *historyCheck) checkFencing(hasElections bool) {
	var won int64 // the highest epoch of an acknowledged election so far
	for _, o := range c.answered.ops {
		fence := c.firstAnswerAfterEpoch(o.epoch) // from its zxid on, the service must refuse o's epoch
		switch {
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

// firstAnswerAfterEpoch returns the answer with the lowest zxid that shows the end of an epoch, or nil if there is none.
// The epoch 0 stands for an operation that names no epoch, and never ends.
func (c *historyCheck) firstAnswerAfterEpoch(epoch int64) *op {
	n := sort.Search(len(c.epochs), func(n int) bool { return c.epochs[n].epoch > epoch })
	if epoch > 0 && n < len(c.epochs) {
		return c.epochs[n].by
	}
	return nil
}

// mayFollowUnknownElection reports whether an election of unknown outcome was requested in time to precede the answer o.
// That election may have begun o's epoch. Only the first such election needs testing, since it was requested earliest.
func (c *historyCheck) mayFollowUnknownElection(o *op) bool {
	return len(c.unknownElections) > 0 && c.reachedBeforeRequest(c.unknownElections[0], o) == nil
}
