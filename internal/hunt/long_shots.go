package hunt

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

const bridge = "bridge"

// longShots returns the moves that need hundreds of tries to show a bug, as far as the cluster allows them.
func (d *drawer) longShots() (kinds []func() []Fault) {
	if !d.syncs || !d.failsOver() || len(d.crashes(nemesis.AtNode)) == 0 {
		return nil
	}
	hasBridge := slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return f.Name() == bridge })
	if hasBridge && !d.settings.Shape.BrokerLeads && len(d.crashes(nemesis.AtAll)) > 0 {
		kinds = append(kinds, d.contest)
	}
	if len(d.absences()) > 0 && len(d.crashes(nemesis.AtLeader)) > 0 {
		kinds = append(kinds, d.rejoin)
		if slices.ContainsFunc(d.stoppers(nemesis.AtLeader), onNetwork) {
			kinds = append(kinds, d.homecoming)
		}
	}
	return kinds
}

// contest holds elections between candidates that do not see each other, so that the node in the middle decides.
// All nodes restart, which makes their timers run out at about the same time. Then the node that has got
// furthest crashes, and must remember what it has promised.
func (d *drawer) contest() []Fault {
	move := []Fault{d.opening(), {What: bridge}}
	at := step
	for range 1 + d.rng.IntN(4) {
		move = append(move,
			Fault{at, step, d.weighted(d.crashes(nemesis.AtAll)).Name()},
			d.atSync(Fault{at + 2*step, step, d.weighted(d.crashes(nemesis.AtNode)).Name()}, "*"))
		at += d.time(1.2, 2.5)
	}
	move[1].For = at
	return move
}

// crashes returns the faults after which a target recovers from its disk.
func (d *drawer) crashes(target nemesis.Target) []nemesis.Fault {
	return wanted(d.stoppers(target), recovers)
}

// rejoin lets a follower return just when the leader crashes, at a write that was acknowledged without that
// follower. The successor then has to take it in, while it knows little itself. It crashes too, at a step of
// that follower or of a controller.
func (d *drawer) rejoin() []Fault {
	followers := d.followers()
	watched := followers[0]
	if d.settings.Shape.BrokerLeads {
		watched = string(systems.Controller)
	}
	downtime := func() time.Duration { return pick(d.rng, []time.Duration{step, d.time(1, 2)}) }
	back := d.time(0.2, 1.2)
	return []Fault{
		d.opening(),
		{0, back + step, d.weighted(d.absences()).Name() + " " + followers[0]},
		{back, 3 * d.failover, nemesis.Written.Await()},
		{back, downtime(), d.weighted(d.crashes(nemesis.AtLeader)).Name()},
		d.atSync(Fault{back, downtime(), d.weighted(d.crashes(nemesis.AtNode)).Name() + " " + followers[1]}, watched),
	}
}

// homecoming crashes a leader that has writes which nobody else has got. It returns after a successor has
// written, and that is then deposed. If the old leader wins, clients see how well it has repaired its log.
func (d *drawer) homecoming() []Fault {
	cuts := wanted(d.stoppers(nemesis.AtLeader), onNetwork)
	crashAt := d.time(0.1, 0.6)
	back := crashAt + d.time(0.2, 1)
	again := back + d.time(0.5, 1.5)
	return inOrder([]Fault{
		d.opening(),
		{0, crashAt + step, d.weighted(cuts).Name()},
		{crashAt, back - crashAt, d.weighted(d.crashes(nemesis.AtLeader)).Name()},
		d.await(crashAt+step, nemesis.FailedOver),
		{again, step + d.time(0.5, 2), d.weighted(cuts).Name()},
		d.await(again+step, nemesis.FailedOver),
	})
}
