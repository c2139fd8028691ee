package experiment

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment/place/simulator"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Simulation is the result of Simulate.
type Simulation struct {
	// Result has no Run. Info and History are what the run's folder would hold.
	Result
	Info    runs.Info
	History *histories.History
	// Simulated is how much virtual time passed.
	Simulated time.Duration
	// Broken is the first violation of the simulated system's own invariants, or nil.
	Broken error
}

// withSeedThatTriggersRace gives a simulation whose seed was left open the first seed that triggers the race of its trouble.
func (x Experiment) withSeedThatTriggersRace(ctx context.Context) Experiment {
	if !x.isSeedOpen {
		return x
	}
	if p, _, err := x.plan(); err == nil && p.Site.Kind == systems.Simulator { // the run reports the error
		x.Seed = simulator.SeedThatTriggersRace(ctx, p)
	}
	return x
}

// Simulate is like Run for an experiment in the simulator, but stores nothing. It gives the same
// verdict, except for two explanations that would need further simulations: the causes of anomalies,
// and the seed to try if a trouble was not triggered. The Final of the verdict ignores x.Required.
func Simulate(ctx context.Context, x Experiment) (Simulation, error) {
	x = x.withSeedThatTriggersRace(ctx)
	p, _, err := x.plan()
	if err != nil {
		return Simulation{}, err
	}
	if p.Site.Kind != systems.Simulator {
		return Simulation{}, &RefusedError{fmt.Errorf("an experiment %s cannot be simulated", p.Site.Where)}
	}
	s, err := simulator.Simulate(ctx, p, x.runInfo(p))
	if err != nil {
		return Simulation{}, err
	}
	s.Info.Version = runs.Version
	s.Info.Outcome = runs.Finished
	h, err := histories.FromEvents(s.Events)
	if err != nil {
		return Simulation{}, err
	}
	v, err := runcheck.JudgeHistory(ctx, &s.Info, h, nil, checker.Options{Timeout: x.CheckTimeout, Engine: x.Engine})
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return Simulation{}, err
	}
	return Simulation{Result: Result{Verdict: v, OffsetsBehind: s.OffsetsBehind}, Info: s.Info, History: h, Simulated: s.Simulated, Broken: s.Broken}, nil
}
