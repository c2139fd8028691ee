package hunt

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Some systems acknowledge a write once several nodes have it in memory. They lose writes by design if
// all of these lose power. So a trial cuts the power of only one of them, in its last move.

// sparePower takes the power losses out of the faults that are possible, unless there are no others.
// It keeps the power losses of a single node for lastReplicaPowerLossMove.
func (d *scheduleGenerator) sparePower(unsynced []string) {
	cutsPower := func(f nemesis.Fault) bool { return f.Traits().Any(histories.CutsPower) }
	rest := filterFaults(d.possible, func(f nemesis.Fault) bool { return !cutsPower(f) })
	if len(unsynced) == 0 || len(rest) == 0 {
		return
	}
	d.spared = filterFaults(d.possible, func(f nemesis.Fault) bool { return cutsPower(f) && f.Target() == nemesis.AtNode })
	d.possible = rest
	d.unsynced = unsynced
}

// lastReplicaPowerLossMove takes some of the unsynced nodes away until the others have given them up. Then one that
// remains loses power. What it has lost must come back from the nodes that were away.
func (d *scheduleGenerator) lastReplicaPowerLossMove() []Fault {
	nodes := slices.Clone(d.unsynced)
	d.rng.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	last := nodes[0]
	others := nodes[1:]
	if len(d.followerStoppingFaults()) == 0 || len(others) == 0 {
		return []Fault{d.openingLine(), {0, timeStep, d.pickWeighted(d.spared).Name() + " " + last}}
	}
	silence := (d.maxFailover + time.Duration(d.rng.Float64()*float64(d.maxFailover)/2)).Round(timeStep)
	move := []Fault{d.openingLine()}
	for _, node := range others[pickRandom(d.rng, []int{0, 0, 1}):] {
		move = append(move, Fault{0, silence + d.randomDuration(0.5, 3), d.pickWeighted(d.followerStoppingFaults()).Name() + " " + node})
	}
	return append(move, Fault{silence, d.randomDuration(0.05, 0.6), d.pickWeighted(d.spared).Name() + " " + last})
}
