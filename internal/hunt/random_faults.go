package hunt

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// withCheapMoves adds the moves that need many tries to the others of a trial in virtual time. Each trial has
// its own mix, as it has its own kinds of faults.
func (d *scheduleGenerator) withCheapMoves(kinds []func() []Fault) []func() []Fault {
	randomMoves := []func() []Fault{d.randomFaultsMove}
	rareMoves := d.rareBugMoves()
	switch d.rng.IntN(5) {
	case 0:
		return kinds
	case 1:
		return slices.Concat(kinds, slices.Repeat(randomMoves, len(kinds)), rareMoves)
	case 2:
		return slices.Concat(kinds, slices.Repeat(randomMoves, 4*len(kinds)))
	case 4:
		return slices.Concat(kinds, slices.Repeat([]func() []Fault{d.shiftingPartitionsMove}, 4*len(kinds)))
	}
	return slices.Concat(kinds, slices.Repeat(rareMoves, 2*len(kinds)))
}

// randomFaultsMove returns many faults in quick succession, with no plan and no rest. The other moves
// each aim at one kind of bug. This one reaches the orders of events that nobody has thought of, but
// needs thousands of tries for that. So it is for virtual time.
//
// Each such move has its own character: a few kinds of faults, how closely they follow each other, how long they
// last, and how many wait for a sync. A mix of everything would be the same every time.
func (d *scheduleGenerator) randomFaultsMove() []Fault {
	faults := d.randomMoveFaults()
	if len(faults) == 0 {
		return d.singleFaultMove(d.randomFault())
	}
	gap := pickRandom(d.rng, []float64{0.2, 0.5, 1})
	length := pickRandom(d.rng, []float64{0.3, 1, 3})
	cued := pickRandom(d.rng, []float64{0, 0.3, 0.7})
	brief := pickRandom(d.rng, []float64{0.3, 0.9}) // of the crashes
	move := []Fault{d.openingLine()}
	var at time.Duration
	for range 8 + d.rng.IntN(16) {
		f := pickRandom(d.rng, pickRandom(d.rng, faults))
		line := Fault{at, d.randomDuration(0, length), f.Name()}
		if causesCrashRecovery(f) && (hitsMostNodes(f) || d.rng.Float64() < brief) {
			line.For = timeStep
		}
		if d.rng.Float64() < cued && f.Target() != "" {
			line = d.atSync(line, groupOf(pickRandom(d.rng, append(d.targetsAroundLeader(), nemesis.AtNode))))
		}
		move = append(move, line)
		at += d.randomDuration(0, gap)
	}
	return move
}

// randomMoveFaults returns the faults for randomFaultsMove by their kinds: one that restarts nodes, one on the network, and
// perhaps another of the trial's pool.
func (d *scheduleGenerator) randomMoveFaults() (kinds [][]nemesis.Fault) {
	usable := filterFaults(d.possible, func(f nemesis.Fault) bool { return d.canOverlap(f) && (!hitsMostNodes(f) || causesCrashRecovery(f)) })
	inPool := func(f nemesis.Fault) bool {
		return slices.ContainsFunc(d.pool, func(g nemesis.Fault) bool { return kindOf(g) == kindOf(f) })
	}
	for _, test := range []func(nemesis.Fault) bool{causesCrashRecovery, onNetwork, pickRandom(d.rng, []func(nemesis.Fault) bool{inPool, causesCrashRecovery, onNetwork})} {
		some := filterFaults(usable, test)
		if len(some) == 0 {
			continue
		}
		kind := kindOf(d.pickWeighted(some))
		var targets []nemesis.Fault
		for _, f := range filterFaults(some, func(f nemesis.Fault) bool { return kindOf(f) == kind }) {
			targets = append(targets, slices.Repeat([]nemesis.Fault{f}, weightInRandomMove(f))...)
		}
		kinds = append(kinds, targets)
	}
	return kinds
}

// weightInRandomMove prefers the target node, since roles are often unknown during randomFaultsMove.
func weightInRandomMove(f nemesis.Fault) int {
	switch f.Target() {
	case nemesis.AtNode, nemesis.Target(systems.Broker):
		return 8
	case nemesis.AtLeader:
		return 4
	}
	return 1
}

// atSync makes a fault wait briefly for one of the next syncs at a node, or in a group.
func (d scheduleGenerator) atSync(f Fault, node string) Fault {
	d.writeTimeout = 2 * d.failover
	if cued, ok := d.onEvent(f, node, d.randomSyncEvent(4)); ok {
		return cued
	}
	return f
}
