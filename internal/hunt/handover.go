package hunt

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/nemesis"
)

// These moves hand the leadership to the node that is least fit for it. A cluster in which all
// nodes have all writes would hide what that node has lost.

// catchUpFromDisturbedNodeMove takes a follower away, and disturbs the nodes that go on. Then it deposes the leader while
// the follower returns. A node that was disturbed may now have to pass on what the other has missed.
func (d *scheduleGenerator) catchUpFromDisturbedNodeMove() []Fault {
	between := filterFaults(d.possible, func(f nemesis.Fault) bool {
		return (!f.Alone() && f.Family() == nemesis.Network && !f.Deposes() && f.Target() == nemesis.AtLeader) ||
			(f.Target() == nemesis.AtFollower && causesCrashRecovery(f))
	})
	move, at := []Fault{d.openingLine()}, d.randomDuration(0.2, 1)
	// The more nodes there are, the more are disturbed, so that the successor is likely to be among them.
	for left := min(len(between), (d.replicaCount()-1)/2); left > 0; left-- {
		f := pickRandom(d.rng, between)
		length, pause := d.randomDuration(0.05, 0.4), timeStep // the next fault waits for the restart
		if !causesCrashRecovery(f) {
			length = d.randomDuration(0.5, 2.5)
			if left == 1 { // what was held back arrives after the leader has fallen
				pause = -d.randomDuration(0, 0.2)
			}
		}
		move = append(move, Fault{at, length, f.Name()})
		at += length + pause
	}
	return inOrder(append(move,
		Fault{0, at + d.randomDuration(0.2, 0.5), d.pickWeighted(d.followerStoppingFaults()).Name() + " " + d.shuffledFollowers()[0]},
		Fault{at, d.randomDuration(1.5, 3), d.pickWeighted(d.deposingFaults()).Name()}))
}

// oldLeaderReturnsMove stops a successor before it has sent its first entry. The old leader returns with its
// uncommitted writes, may lead again, and is hit at its first acknowledgement. The successor's
// entry then competes with these writes, as in figure 8 of the Raft paper.
func (d *scheduleGenerator) oldLeaderReturnsMove() []Fault {
	cut := d.randomDuration(1.5, 3)
	move := append([]Fault{d.openingLine()}, d.slowDisks(cut+2*d.failover)...)
	return inOrder(append(move,
		Fault{0, cut, d.pickWeighted(d.deposingFaults()).Name()},
		d.atFirst(Fault{d.randomDuration(0.1, 0.3), cut + d.randomDuration(0.5, 1.5), d.pickWeighted(d.followerStoppingFaults()).Name()}, d.shuffledFollowers()[0],
			d.syncAt(pickRandom(d.rng, []int{2, 2, 3})), election),
		d.awaitLine(cut+timeStep, nemesis.Written),
		Fault{cut + timeStep, d.randomDuration(2, 4), d.pickWeighted(d.deposingFaults()).Name()}))
}

// slowDisks mostly returns a fault that stretches the steps of all nodes a little, if there is one.
func (d *scheduleGenerator) slowDisks(length time.Duration) []Fault {
	for _, f := range d.possible {
		if f.Action() == slowDisk && f.Target() == nemesis.AtAll && d.rng.IntN(3) > 0 {
			return []Fault{{0, length, d.withDelay(f.Name(), d.randomDuration(0.03, 0.12))}}
		}
	}
	return nil
}

const slowDisk = "slow-disk"

// shuffledFollowers returns the roles of the followers in random order.
func (d *scheduleGenerator) shuffledFollowers() []string {
	return xslices.ConvertAll(d.rng.Perm(d.replicaCount()-1), func(i int) string { return fmt.Sprint("follower-", 1+i) })
}

// followerStoppingFaults returns the faults that take a named follower away, and let it return with its data.
func (d *scheduleGenerator) followerStoppingFaults() []nemesis.Fault {
	if d.settings.Shape.Leaderless || d.replicaCount() < 3 {
		return nil
	}
	return d.stoppingFaults(nemesis.AtNode)
}

// replicaCount returns the number of the leader and its followers.
func (d *scheduleGenerator) replicaCount() int {
	if d.settings.Shape.BrokerLeads {
		return d.settings.Shape.Roles.Brokers
	}
	return d.settings.Shape.Nodes
}
