package experiment

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func init() {
	runcheck.Register(runcheck.BuiltIn{
		Systems: Systems, CompleteHistory: completeHistory, ExplainAnomalies: explainAnomalies,
		CauseOfDivergence: causeOfDivergence, HasFixedWriters: hasFixedWriters,
	})
}

// UnfinishedError is a run whose history is not complete, and cannot be completed now.
type UnfinishedError struct{ Err error }

func (e *UnfinishedError) Error() string { return e.Err.Error() }
func (e *UnfinishedError) Unwrap() error { return e.Err }

// completeHistory is that of runcheck.BuiltIn.
func completeHistory(ctx context.Context, run *runs.Run) (bool, error) {
	finished, err := finish(ctx, run)
	if err != nil {
		return false, &UnfinishedError{err}
	}
	return finished, nil
}

// Judge checks a run as its folder describes it and writes the verdict there. The
// options take precedence; a promise that they name applies to every read path.
// Such a verdict is not the run's own and is not written, nor is one that was
// interrupted. If the verdict could not be written, it is returned together with
// the error. Its Final considers what was required of the run.
//
// The history of a run that was killed is completed first.
func Judge(ctx context.Context, run *runs.Run, o checker.Options) (*verdicts.Verdict, error) {
	r := judge.Judge(ctx, judge.Subject{Name: run.Dir, Run: run}, judge.Options{Check: o})
	return r.Verdict, cmp.Or(r.Err, r.RunErr)
}

// causeOfDivergence leaves out lag, which makes no nodes diverge. It explains only one side of a proof.
func causeOfDivergence(a *verdicts.Anomaly) string {
	if cause := toys.CauseOf(a); cause != toys.CauseLag {
		return cause
	}
	return ""
}

// hasFixedWriters reports whether a run has kept an experiment file that names the nodes that get writes.
func hasFixedWriters(run *runs.Run) bool {
	files, _ := fs.Glob(os.DirFS(run.Dir), runs.NodesDir+"/*.[yY]*[lL]")
	return slices.ContainsFunc(files, func(file string) bool {
		s, err := own.Read(run.Path(file))
		return err == nil && len(s.Describe().Workloads[0].Writers) > 0
	})
}
