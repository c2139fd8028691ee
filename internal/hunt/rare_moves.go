package hunt

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

const bridge = "bridge"

// rareBugMoves returns the moves that need hundreds of tries to show a bug, as far as the cluster allows them.
func (d *scheduleGenerator) rareBugMoves() (kinds []func() []Fault) {
	if !d.syncs || !d.failsOver() || len(d.crashFaults(nemesis.AtNode)) == 0 {
		return nil
	}
	hasBridge := slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return f.Name() == bridge })
	if hasBridge && !d.settings.Shape.BrokerLeads && len(d.crashFaults(nemesis.AtAll)) > 0 {
		kinds = append(kinds, d.competingCandidatesMove)
	}
	if len(d.followerStoppingFaults()) > 0 && len(d.crashFaults(nemesis.AtLeader)) > 0 {
		kinds = append(kinds, d.rejoinAtLeaderCrashMove)
		if slices.ContainsFunc(d.stoppingFaults(nemesis.AtLeader), onNetwork) {
			kinds = append(kinds, d.unreplicatedWritesMove)
		}
	}
	return kinds
}

// competingCandidatesMove holds elections between candidates that do not see each other, so that the node in the middle decides.
// All nodes restart, which makes their timers run out at about the same time. Then the node that has got
// furthest crashes, and must remember what it has promised.
func (d *scheduleGenerator) competingCandidatesMove() []Fault {
	move := []Fault{d.openingLine(), {What: bridge}}
	at := timeStep
	for range 1 + d.rng.IntN(4) {
		move = append(move,
			Fault{at, timeStep, d.pickWeighted(d.crashFaults(nemesis.AtAll)).Name()},
			d.atSync(Fault{at + 2*timeStep, timeStep, d.pickWeighted(d.crashFaults(nemesis.AtNode)).Name()}, "*"))
		at += d.randomDuration(1.2, 2.5)
	}
	move[1].For = at
	return move
}

// crashFaults returns the faults after which a target recovers from its disk.
func (d *scheduleGenerator) crashFaults(target nemesis.Target) []nemesis.Fault {
	return filterFaults(d.stoppingFaults(target), causesCrashRecovery)
}

// rejoinAtLeaderCrashMove lets a follower return just when the leader crashes, at a write that was acknowledged without that
// follower. The successor then has to take it in, while it knows little itself. It crashes too, at a step of
// that follower or of a controller.
func (d *scheduleGenerator) rejoinAtLeaderCrashMove() []Fault {
	followers := d.shuffledFollowers()
	watched := followers[0]
	if d.settings.Shape.BrokerLeads {
		watched = string(systems.Controller)
	}
	downtime := func() time.Duration { return pickRandom(d.rng, []time.Duration{timeStep, d.randomDuration(1, 2)}) }
	back := d.randomDuration(0.2, 1.2)
	return []Fault{
		d.openingLine(),
		{0, back + timeStep, d.pickWeighted(d.followerStoppingFaults()).Name() + " " + followers[0]},
		{back, 3 * d.failover, nemesis.Written.Await()},
		{back, downtime(), d.pickWeighted(d.crashFaults(nemesis.AtLeader)).Name()},
		d.atSync(Fault{back, downtime(), d.pickWeighted(d.crashFaults(nemesis.AtNode)).Name() + " " + followers[1]}, watched),
	}
}

// unreplicatedWritesMove crashes a leader that has writes which nobody else has got. It returns after a successor has
// written, and that is then deposed. If the old leader wins, clients see how well it has repaired its log.
func (d *scheduleGenerator) unreplicatedWritesMove() []Fault {
	cuts := filterFaults(d.stoppingFaults(nemesis.AtLeader), onNetwork)
	crashAt := d.randomDuration(0.1, 0.6)
	back := crashAt + d.randomDuration(0.2, 1)
	again := back + d.randomDuration(0.5, 1.5)
	return inOrder([]Fault{
		d.openingLine(),
		{0, crashAt + timeStep, d.pickWeighted(cuts).Name()},
		{crashAt, back - crashAt, d.pickWeighted(d.crashFaults(nemesis.AtLeader)).Name()},
		d.awaitLine(crashAt+timeStep, nemesis.FailedOver),
		{again, timeStep + d.randomDuration(0.5, 2), d.pickWeighted(cuts).Name()},
		d.awaitLine(again+timeStep, nemesis.FailedOver),
	})
}
