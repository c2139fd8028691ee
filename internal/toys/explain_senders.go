package toys

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A real node cannot trace that it was killed. This file finds that out from the faults of the run.

// kill is the death of a node at some moment between two times.
type kill struct {
	node     node.ID
	from, to time.Duration
}

// killsIn returns the kills that a trace shows, or else the kills among the faults of a run. tested
// may be nil.
func killsIn(trace []sim.Entry, tested *verdicts.Tested) (kills []kill) {
	for i := range trace {
		if e := &trace[i]; e.Kind == sim.Crashed {
			kills = append(kills, kill{e.Node, e.At, e.At})
		}
	}
	if len(kills) > 0 || tested == nil {
		return kills
	}
	for _, f := range tested.Faults {
		if !f.Traits.Any(histories.Kills) || !f.TookEffect || f.FromMS == nil {
			continue
		}
		restart := time.Duration(histories.OpenTime)
		if f.ToMS != nil {
			restart = durationFromMS(*f.ToMS - f.HealingMS)
		}
		for _, target := range f.Targets {
			kills = append(kills, kill{node.ID(target), durationFromMS(*f.FromMS), restart})
		}
	}
	return kills
}

func durationFromMS(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

// firstKillSince returns the kill that ended the process which traced an entry, or nil. kills are in the order of time.
func firstKillSince(e *sim.Entry, kills []kill) *kill {
	i := slices.IndexFunc(kills, func(k kill) bool { return k.node == e.Node && k.to >= e.At })
	if i < 0 {
		return nil
	}
	return &kills[i]
}
