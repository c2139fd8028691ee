package hunt

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/nemesis"
)

// These moves hand the leadership to the node that is least fit for it. A cluster in which all
// nodes have all writes would hide what that node has lost.

// relay takes a follower away, and disturbs the nodes that go on. Then it deposes the leader while
// the follower returns. A node that was disturbed may now have to pass on what the other has missed.
func (d *drawer) relay() []Fault {
	between := wanted(d.possible, func(f nemesis.Fault) bool {
		return (!d.alone(f) && f.Family() == nemesis.Network && !f.Deposes() && f.Target() == nemesis.AtLeader) ||
			(f.Target() == nemesis.AtFollower && recovers(f))
	})
	move, at := []Fault{d.opening()}, d.time(0.2, 1)
	// The more nodes there are, the more are disturbed, so that the successor is likely to be among them.
	for left := min(len(between), (d.peers()-1)/2); left > 0; left-- {
		f := pick(d.rng, between)
		length, pause := d.time(0.05, 0.4), step // the next fault waits for the restart
		if !recovers(f) {
			length = d.time(0.5, 2.5)
			if left == 1 { // what was held back arrives after the leader has fallen
				pause = -d.time(0, 0.2)
			}
		}
		move = append(move, Fault{at, length, f.Name()})
		at += length + pause
	}
	return inOrder(append(move,
		Fault{0, at + d.time(0.2, 0.5), d.weighted(d.absences()).Name() + " " + d.followers()[0]},
		Fault{at, d.time(1.5, 3), d.weighted(d.deposers()).Name()}))
}

// interregnum stops a successor before it has sent its first entry. The old leader returns with its
// uncommitted writes, may lead again, and is hit at its first acknowledgement. The successor's
// entry then competes with these writes, as in figure 8 of the Raft paper.
func (d *drawer) interregnum() []Fault {
	cut := d.time(1.5, 3)
	move := append([]Fault{d.opening()}, d.slowDisks(cut+2*d.failover)...)
	return inOrder(append(move,
		Fault{0, cut, d.weighted(d.deposers()).Name()},
		d.atFirst(Fault{d.time(0.1, 0.3), cut + d.time(0.5, 1.5), d.weighted(d.absences()).Name()}, d.followers()[0],
			d.syncAt(pick(d.rng, []int{2, 2, 3})), election),
		d.await(cut+step, nemesis.Written),
		Fault{cut + step, d.time(2, 4), d.weighted(d.deposers()).Name()}))
}

// slowDisks mostly returns a fault that stretches the steps of all nodes a little, if there is one.
func (d *drawer) slowDisks(length time.Duration) []Fault {
	for _, f := range d.possible {
		if f.Action() == slowDisk && f.Target() == nemesis.AtAll && d.rng.IntN(3) > 0 {
			return []Fault{{0, length, d.withDelay(f.Name(), d.time(0.03, 0.12))}}
		}
	}
	return nil
}

const slowDisk = "slow-disk"

// followers returns the roles of the followers in random order.
func (d *drawer) followers() (roles []string) {
	for _, i := range d.rng.Perm(d.peers() - 1) {
		roles = append(roles, fmt.Sprint("follower-", 1+i))
	}
	return roles
}

// absences returns the faults that take a named follower away, and let it return with its data.
func (d *drawer) absences() []nemesis.Fault {
	if d.settings.Shape.Leaderless || d.peers() < 3 {
		return nil
	}
	return d.stoppers(nemesis.AtNode)
}

// peers returns the number of the leader and its followers.
func (d *drawer) peers() int {
	if d.settings.Shape.BrokerLeads {
		return d.settings.Shape.Roles.Brokers
	}
	return d.settings.Shape.Nodes
}
