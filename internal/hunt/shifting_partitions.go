package hunt

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

const cutOneWay = "cut-one-way"

// shiftingPartitionsMove returns a row of partitions with no gap between them. When one gives way to
// the next, a node often restarts too. In randomFaultsMove, things rarely change at the same moment. Here a
// node that was away meets the others just as they lose touch or their memory, while it still holds old
// messages and its timers have run out.
func (d *scheduleGenerator) shiftingPartitionsMove() []Fault {
	partitions := filterFaults(d.possible, func(f nemesis.Fault) bool {
		return onNetwork(f) && (f.Traits().Any(histories.Cuts) || f.Name() == bridge || f.Name() == cutOneWay) && d.canOverlap(f) && !hitsMostNodes(f)
	})
	if len(partitions) == 0 {
		return d.randomFaultsMove()
	}
	crashes := d.crashFaults(nemesis.AtNode)
	restarts := pickRandom(d.rng, []float64{0, 0.5, 1})
	longest := pickRandom(d.rng, []float64{1, 2, 3})
	move := []Fault{d.openingLine()}
	var at time.Duration
	for range 3 + d.rng.IntN(6) {
		length := d.randomDuration(0.3, longest)
		move = append(move, Fault{at, length, pickRandom(d.rng, partitions).Name()})
		if len(crashes) > 0 && d.rng.Float64() < restarts {
			move = append(move, Fault{at, timeStep, d.pickWeighted(crashes).Name()})
		}
		at += length
	}
	return move
}
