package experiment

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// keepPace lets the cluster set the pace of the faults, if some are aimed at its leader and the
// experiment as it was given leaves their times open. Nodes on other machines get only the
// faults that a rehearsal lists.
func (p *plan) keepPace(given *Experiment, faults []nemesis.Fault) {
	if given.FaultFor != 0 || given.FaultEvery != 0 || given.FaultsAtOnce > 1 || p.elsewhere() ||
		!slices.ContainsFunc(faults, nemesis.Fault.Deposes) {
		return
	}
	p.pace = &nemesis.Pace{Faults: faults, For: p.FaultFor, Rest: p.FaultEvery - p.FaultFor}
	if given.Healthy != 0 {
		p.pace.Rest = given.Healthy
		p.pace.FixedRest = true
	}
}

// settings returns the settings that have an effect. Times that follow the cluster are zero.
func (p *plan) settings() map[string]string {
	x := p.Experiment
	if p.pace != nil {
		x.FaultFor = 0
		x.FaultEvery = 0
		if !p.pace.FixedRest {
			x.Healthy = 0
		}
	}
	return x.effective()
}

// succession returns what makes a fault last until it has deposed the leader, or nil if faults
// have a fixed length.
func (r *recording) succession(ctx context.Context) *nemesis.Succession {
	if e, ok := r.running.(systems.Electing); r.DeposeWithin == 0 || (ok && !e.Elects()) || len(r.running.Nodes()) < 2 {
		return nil
	}
	if r.pace != nil {
		r.pace.Steady = r.failovers.Steady
		r.pace.AwaitWrite = r.failovers.AwaitWrite
		if t, ok := r.running.(systems.Ticking); ok {
			tick := t.Tick(ctx)
			r.pace.AwaitTick = func(ctx context.Context) { r.failovers.AwaitTick(ctx, tick) }
		}
	}
	return &nemesis.Succession{Replaced: r.failovers.Replaced, Limit: r.DeposeWithin, End: r.Load - r.Healthy, Pace: r.pace}
}
