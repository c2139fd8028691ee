package hunt

import (
	"slices"

	"github.com/stalemate-io/stalemate/nemesis"
)

func onClock(f nemesis.Fault) bool { return f.Family() == nemesis.Clocks }

// survivedDeposers returns the faults after which an old leader may still believe in its lease.
func (d *scheduleGenerator) survivedDeposers() []nemesis.Fault {
	return filterFaults(d.possible, func(f nemesis.Fault) bool { return f.Deposes() && d.canOverlap(f) && !causesCrashRecovery(f) })
}

// skewedFailover deposes the leader while some clocks are wrong, which tests its lease. A drift matters if it
// lasts through the lease, and a jump if it comes after the last renewal. So a fault of a clock may begin before
// or after the other, and one that began before may end during the election.
func (d *scheduleGenerator) skewedFailover() []Fault {
	cut := d.randomDuration(0, 1)
	awaited := cut + d.randomDuration(0.1, 0.4)
	healed := awaited + d.randomDuration(0.1, 1)
	move := []Fault{d.openingLine()}
	for _, skew := range d.pickClockFaults() {
		line := Fault{For: healed, What: skew.Name()}
		switch d.rng.IntN(4) {
		case 0:
			line.At = awaited
			line.For = healed - awaited
		case 1:
			line.For = awaited
		}
		move = append(move, line)
	}
	deposer := d.pickWeighted(d.survivedDeposers())
	return inOrder(append(move, Fault{cut, healed - cut, deposer.Name()}, d.awaitLine(awaited, nemesis.FailedOver)))
}

// pickClockFaults draws some faults of clocks. Half of the time, the leader's clock is wrong in one way and the
// clocks of all followers in another. That is the worst case for a lease: it lasts longer for its
// holder, and less for all others.
func (d *scheduleGenerator) pickClockFaults() (chosen []nemesis.Fault) {
	all := filterFaults(d.possible, onClock)
	atLeader := filterFaults(all, func(f nemesis.Fault) bool { return f.Target() == nemesis.AtLeader })
	if len(atLeader) == 0 || d.rng.IntN(2) == 0 {
		for range 1 + d.rng.IntN(4) {
			chosen = append(chosen, d.pickWeighted(all))
		}
		return chosen
	}
	first := pickRandom(d.rng, atLeader)
	others := filterFaults(all, func(f nemesis.Fault) bool { return f.Target() == nemesis.AtFollower && kindOf(f) != kindOf(first) })
	if len(others) > 0 {
		chosen = slices.Repeat([]nemesis.Fault{pickRandom(d.rng, others)}, d.settings.Shape.Nodes-1)
	}
	return append(chosen, first)
}
