package hunt

import "github.com/stalemate-io/stalemate/nemesis"

func onClock(f nemesis.Fault) bool { return f.Family() == nemesis.Clocks }

// skewedFailover deposes the leader while some clocks are wrong, which tests its lease. A drift matters if it
// lasts through the lease, and a jump if it comes after the last renewal. So a fault of a clock may begin before
// or after the other, and one that began before may end during the election.
func (d *drawer) skewedFailover() []Fault {
	cut := d.time(0, 1)
	awaited := cut + d.time(0.1, 0.4)
	healed := awaited + d.time(0.1, 1)
	move := []Fault{d.opening()}
	for range 1 + d.rng.IntN(4) {
		line := Fault{For: healed, What: d.weighted(wanted(d.possible, onClock)).Name()}
		switch d.rng.IntN(4) {
		case 0:
			line.At = awaited
			line.For = healed - awaited
		case 1:
			line.For = awaited
		}
		move = append(move, line)
	}
	deposer := d.weighted(wanted(d.deposers(), d.overlaps))
	return inOrder(append(move, Fault{cut, healed - cut, deposer.Name()}, d.await(awaited, nemesis.FailedOver)))
}
