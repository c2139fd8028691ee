package experiment

import (
	"context"
	"errors"
	"os"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment/place/simulator"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/experiment/run"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Watch receives the progress of an experiment.
type Watch = run.Watch

// Result is the result of an experiment.
type Result = run.Result

// Run does an experiment and judges it. If ctx is over before the end, it heals, ends
// everything in order and judges what was recorded until then. That can show a violation, but
// what holds is undecided.
//
// An error without a verdict says why there is none: a RefusedError, or a run that
// failed, whose folder is in the result if there is one. An error together with a
// verdict says why the verdict is not in the folder.
func Run(ctx context.Context, x Experiment, w Watch) (Result, error) {
	r, err := x.Record(ctx, w)
	if err != nil {
		return r, err
	}
	if ctx.Err() != nil {
		ctx = context.WithoutCancel(ctx) // what was recorded is judged
	}
	r.Verdict, err = Judge(ctx, r.Run, checker.Options{Timeout: x.CheckTimeout, Engine: x.Engine})
	if err == nil && ctx.Err() == nil && x.Engine != "" && x.Engine != verdicts.EngineAuto {
		err = runcheck.SaveVerdict(r.Run, r.Verdict) // Judge takes it for a second opinion
	}
	return r, err
}

// Record is like Run, but does not judge.
func (x Experiment) Record(ctx context.Context, w Watch) (Result, error) {
	if _, err := x.FindPods(ctx); err != nil {
		return Result{}, err
	}
	x = x.withoutDefaultFaultsIfRunning(ctx)
	x = x.withSeedThatTriggersRace(ctx)
	p, in, err := x.plan()
	if err != nil {
		return Result{}, err
	}
	if err := x.refuseUnconfirmedHarm(ctx); err != nil {
		return Result{}, err
	}
	recovery, release, err := x.openRecovery()
	if err != nil {
		return Result{}, err
	}
	defer release()
	r, err := run.Record(ctx, run.Job{
		Recovery: recovery,
		Plan:     p, Place: in, Confirmed: x.Confirmed, Store: x.Store, Watch: w, Info: x.runInfo, Preflight: x.preflightFor(p),
	})
	if _, refused := errors.AsType[*plan.RefusedError](err); refused {
		return r, &RefusedError{err}
	}
	return r, err
}

// runInfo returns what run.json says about a plan of the experiment.
func (x Experiment) runInfo(p *plan.Plan) runs.Info {
	x = x.planned(p)
	info := p.RunInfo(x.name(), x.effective())
	info.Command = secrets.ConcealArguments(os.Args)
	info.Required = x.Required
	info.GuardsOff = simulator.GuardsOff(p)
	return info
}
