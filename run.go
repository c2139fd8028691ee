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
	// Record runs the experiment, and returns the folder of its run, which has no verdict yet. If the run
	// has failed, it returns the error together with the folder, or with "" if there is none.
	// required may be nil.
	Record(ctx context.Context, required *Requirements) (dir string, err error)
}

// Requirements are the [Options] of [Run] in the form in which the folder of a run keeps them. An experiment
// gets them before it starts, because they can change its faults. For example, to test a limit on how long two
// leaders overlap, a fault has to last longer than that limit.
type Requirements = runs.Required

// Run runs an experiment and checks what it recorded. If ctx ends early, Run heals the faults and checks what was
// recorded until then.
//
// If a node crashed or broke an invariant, Run returns a result that does not hold, rather than an error. Any other
// failure of the run is an error.
//
// The requirements in o are saved in the run's folder, unless the experiment has saved requirements of its own.
func Run(ctx context.Context, x Experiment, o Options) (*Result, error) {
	judgeOptions, err := o.forJudging()
	if err != nil {
		return nil, err
	}
	dir, failure := x.Record(ctx, judgeOptions.Required())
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
	if err := judge.Require(run, judgeOptions); err != nil {
		return nil, err
	}
	r := judge.Judge(context.WithoutCancel(ctx), judge.OfRun(run), judgeOptions)
	if r.Err != nil {
		return nil, cmp.Or(failure, r.Err)
	}
	if failure != nil && r.Answer() != checker.Violated {
		// The result already names the failure. No requirement counts it as a violation, but the exit code must
		// still show that the run did not finish.
		r.Verdict.Final.ExitCode = judge.ExitFailed
	}
	return resultOf(r, dir)
}
