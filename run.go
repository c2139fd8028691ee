package stalemate

import (
	"cmp"
	"context"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/driving/overlap"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// Experiment is something that can be run, such as an [github.com/stalemate-io/stalemate/experiment.Experiment].
type Experiment interface {
	// Record does the experiment, and returns its folder without a verdict. If the run has failed, it returns
	// the folder together with the error, if there is one.
	Record(context.Context) (*runs.Run, error)
}

// Run does an experiment and checks it. If ctx is over before the end, it heals the system and checks what
// was recorded until then. A node that crashed is a result, which does not hold. Other failures of the run
// are errors. The run's folder keeps what the options require, unless the experiment has requirements of its own.
func Run(ctx context.Context, x Experiment, o Options) (*Result, error) {
	required, err := o.forJudging()
	if err != nil {
		return nil, err
	}
	run, failure := x.Record(overlap.WithRequired(ctx, required.Required()))
	if failure != nil && (run == nil || (run.Info.Crashes == nil && run.Info.BrokenInvariant == "")) {
		return nil, failure
	}
	if err := judge.Require(run, required); err != nil {
		return nil, err
	}
	r := judge.Judge(context.WithoutCancel(ctx), judge.OfRun(run), required)
	if r.Err != nil {
		return nil, cmp.Or(failure, r.Err)
	}
	if failure != nil && r.Answer() != checker.Violated {
		r.Verdict.Final.ExitCode = judge.ExitFailed
	}
	return resultOf(r, run.Dir)
}
