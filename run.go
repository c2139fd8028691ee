package stalemate

import (
	"cmp"
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// Experiment is something that can be run, such as an [github.com/stalemate-io/stalemate/experiment.Experiment].
type Experiment interface {
	// Record does the experiment, and returns the folder of its run, which has no verdict yet. If the run
	// has failed, it returns the error together with the folder, or with "" if there is none.
	// required may be nil.
	Record(ctx context.Context, required *Requirements) (dir string, err error)
}

// Requirements are the [Options] of [Run] in the form in which the folder of a run keeps them. An experiment
// gets them in advance, because a limit on overlaps lengthens its faults.
type Requirements = runs.Required

// Run does an experiment and checks it. If ctx is over before the end, it heals the system and checks what
// was recorded until then. A node that crashed or broke an invariant is a result, which does not hold. Other
// failures of the run are errors. The run's folder keeps what the options require, unless the experiment has requirements
// of its own.
func Run(ctx context.Context, x Experiment, o Options) (*Result, error) {
	required, err := o.forJudging()
	if err != nil {
		return nil, err
	}
	dir, failure := x.Record(ctx, required.Required())
	if dir == "" {
		return nil, cmp.Or(failure, errors.New("the experiment has left no folder"))
	}
	run, err := runs.Open(dir)
	if err != nil {
		return nil, cmp.Or(failure, err)
	}
	failureIsResult := run.Info.Crashes != nil || run.Info.BrokenInvariant != ""
	if failure != nil && !failureIsResult {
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
		// The result already names the failure. If no requirement counts it as a violation, the run still did not finish.
		r.Verdict.Final.ExitCode = judge.ExitFailed
	}
	return resultOf(r, dir)
}
