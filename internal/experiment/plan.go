package experiment

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/driving/overlap"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// RefusedError reports an experiment that cannot be done as it is described.
// Nothing was started.
type RefusedError struct{ Err error }

func (e *RefusedError) Error() string { return e.Err.Error() }
func (e *RefusedError) Unwrap() error { return e.Err }

// Check returns what prevents an experiment from being done, as a RefusedError. It
// looks at nothing but the experiment and its schedule.
func (x Experiment) Check() error {
	_, _, err := x.plan()
	return err
}

// RunInfo returns what run.json would say about the experiment before it starts, or a RefusedError.
func (x Experiment) RunInfo() (runs.Info, error) {
	p, _, err := x.plan()
	if err != nil {
		return runs.Info{}, err
	}
	return x.runInfo(p), nil
}

// plan checks the experiment for its place. Its error is a RefusedError.
func (x Experiment) plan() (*plan.Plan, place.Deployment, error) {
	if err := x.checkTrouble(); err != nil {
		return nil, nil, &RefusedError{err}
	}
	x = x.forTrouble().withoutFaultsIfRecovering()
	in, err := x.chosenPlace()
	if err != nil {
		return nil, nil, &RefusedError{err}
	}
	p, err := plan.Make(x.planSettings(), in)
	if err != nil {
		return nil, nil, &RefusedError{errors.Unwrap(err)}
	}
	return p, in, nil
}

// planSettings returns the settings that mean the same in every place.
func (x Experiment) planSettings() plan.Settings {
	usual := New(x.System)
	s := plan.Settings{
		Options: load.Options{
			Workload: x.Workload, Clients: x.Clients, SpareClients: x.SpareClients, Read: x.Read, Require: x.Require, Rate: x.Rate, Keys: x.Keys,
			Settle: x.Settle, Timeout: x.Timeout, Think: x.Think, WriteOnce: x.WriteOnce, Seed: x.Seed,
			RateChosen: x.given.rate || x.Rate != usual.Rate, TimeoutChosen: x.given.timeout || x.Timeout != usual.Timeout,
		},
		Load: x.Load, StopOnViolation: x.StopOnViolation, Engine: x.Engine,
		Faults: x.Faults, Schedule: x.Schedule, Trouble: x.Trouble, FaultsAtOnce: x.FaultsAtOnce, SimulateFaults: x.SimulateFaults,
		FaultEvery: x.FaultEvery, FaultFor: x.FaultFor, Healthy: x.Healthy, Delay: x.Delay,
		DeposeWithin: x.DeposeWithin, RestartWithin: x.RestartWithin,
		LoadChosen: x.given.load, Fitted: x.fitted, EndsAtFailure: x.endsAtFailure, UntilPlayed: x.untilPlayed, OptionalFaults: x.optionalFaults,
		FaultsChosen: x.Faults != "" && x.Faults != "none" && (x.given.faults || x.Faults != usual.Faults),
	}
	s.Overlaps = overlap.GoalOf(x.Required, x.System.Describe().Name, s.IsElection())
	s.FixedFaults = x.FaultFor != 0
	if x.heldFaults != nil {
		s.FixedFaults = !*x.heldFaults
	}
	if x.promises != nil {
		s.Promises = *x.promises
	}
	return s
}

// planned returns the experiment with what a plan of it has decided, as run.json has that.
func (x Experiment) planned(p *plan.Plan) Experiment {
	s := p.Recorded()
	x = x.forTrouble()
	x.Place = p.Site.Kind
	x.Load = s.Load
	x.Faults = s.Faults
	x.Schedule = s.Schedule
	x.Trouble = s.Trouble
	x.FaultsAtOnce = s.FaultsAtOnce
	x.SimulateFaults = s.SimulateFaults
	x.FaultEvery = s.FaultEvery
	x.FaultFor = s.FaultFor
	x.Healthy = s.Healthy
	x.DeposeWithin = s.DeposeWithin
	return x
}

// FitLoad lengthens Load until each requested fault has room once, if the system takes long to
// replace its leader. A run with a schedule lasts as long as that needs.
func (x *Experiment) FitLoad() {
	in, err := x.chosenPlace()
	if err != nil { // which a run reports
		return
	}
	s := plan.Fit(x.forTrouble().planSettings(), in)
	x.Load = s.Load
	x.fitted = s.Fitted
	x.untilPlayed = s.UntilPlayed
}
