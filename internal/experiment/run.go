package experiment

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/driving/overlap"
	"github.com/stalemate-io/stalemate/internal/experiment/place/simulator"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/experiment/run"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// Watch receives the progress of an experiment. Each field may be nil.
type Watch struct {
	// Say receives what has begun, and what is worth knowing.
	Say func(text string)
	// Fault receives what is in force, "" when all is healed.
	Fault func(what string)
	// Load receives the progress of the load once a second.
	Load func(elapsed, length time.Duration, c workloads.Counts)
	// Skipped receives each line of a schedule that was not carried out, and why.
	Skipped func(nemesis.Step, error)
	// Overdue is asked whether to wait as long again, when a schedule has awaited a recovery in vain.
	Overdue func() (again bool)
	// Enough is asked whether to leave out the rest of a schedule, whenever that has reached a recovery.
	Enough func() bool
	// Started receives what now runs, for callers that may have to end it at once.
	Started func(io.Closer)
	// Awaiting receives what a schedule has begun to wait for, such as "a new leader (at most 20s)", and "" when it goes on.
	Awaiting func(what string)
	// Reached receives the crash points that the nodes pass during a schedule. If it is set, they get simulated disks.
	Reached func(nemesis.PointReached)
}

// Result is the result of an experiment.
type Result struct {
	Run     *runs.Run
	Verdict *checker.Verdict
	// Counts is the number of operations by outcome.
	Counts workloads.Counts
	// OffsetsBehind is the largest number of records of its metadata log by which
	// the system's answers were behind, by read path. Systems without such a log
	// have none.
	OffsetsBehind map[string]int64
}

// Run does an experiment and judges it. If ctx is over before the end, it heals, ends
// everything in order and judges what was recorded until then. That can show a violation, but
// what holds is undecided.
//
// An error without a verdict says why there is none: a RefusedError, or a run that
// failed, whose folder is in the result if there is one. An error together with a
// verdict says why the verdict is not in the folder.
func Run(ctx context.Context, x Experiment, w Watch) (Result, error) {
	r, err := x.recordRun(ctx, w)
	if err != nil {
		return r, err
	}
	if ctx.Err() != nil {
		ctx = context.WithoutCancel(ctx) // what was recorded is judged
	}
	r.Verdict, err = Judge(ctx, r.Run, checker.Options{Timeout: x.CheckTimeout, Engine: x.Engine})
	if err == nil && ctx.Err() == nil && x.Engine != "" && x.Engine != checker.EngineAuto {
		err = runcheck.SaveVerdict(r.Run, r.Verdict) // Judge takes it for a second opinion
	}
	return r, err
}

// Record is like Run, but does not judge. It lets package stalemate run an experiment as the command does, so
// a Load that has its default is fitted to the faults.
func (x Experiment) Record(ctx context.Context) (*runs.Run, error) {
	x.Required = cmp.Or(x.Required, overlap.RequiredIn(ctx))
	if x.planSettings().HasDefaultLoad(x.System) {
		x.FitLoad()
	}
	r, err := x.recordRun(ctx, Watch{})
	return r.Run, err
}

func (x Experiment) recordRun(ctx context.Context, w Watch) (Result, error) {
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
	recorded, err := run.Record(ctx, run.Job{
		Plan: p, Place: in, Confirmed: x.Confirmed, Store: x.Store, Watch: run.Watch(w), Info: x.runInfo, Preflight: x.preflightFor(p), Judge: JudgeHistory,
	})
	r := Result{Run: recorded.Run, Counts: recorded.Counts, OffsetsBehind: recorded.OffsetsBehind}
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
