package runcmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// announce prints the verdict on a run, compares it with the policy, writes
// report.html to the run's folder and writes the requested reports. failed is why
// there is no verdict, or why it could not be written. The error has the exit code.
func announce(c *cobra.Command, x experiment.Experiment, o judge.Options, of experiment.Result, failed error, asJSON bool) error {
	run, v := of.Run, of.Verdict
	if run != nil {
		mentionNodeData(c.ErrOrStderr(), run.Path(runs.NodesDir))
	}
	crashed := v == nil && run != nil && len(run.Info.Crashes) > 0
	if crashed {
		var options checker.Options
		options.Timeout, _ = c.Flags().GetDuration("timeout")
		c.SetContext(context.WithoutCancel(c.Context()))
		v, _ = experiment.Judge(c.Context(), run, options) // without a verdict, failed says enough
	}
	if v == nil {
		return cli.ExitWith(cli.FailureCode(failed), addAlternativesToRefusal(c, x, failed))
	}
	r := cli.ReportedRun(judge.Rule(c.Context(), judge.OfRun(run), v, o))
	r.IsOwn = true
	r.RunErr = failed
	final := r.Verdict.Final
	final.ExitCode = r.ExitCode()
	if crashed && final.ExitCode != cli.ExitViolated {
		final.ExitCode = cli.ExitFailed // as for every run that fails
		r.RunErr = errors.Join(failed, runcheck.SaveVerdict(run, r.Verdict))
	}
	r.Next = commandToTryNext(c, x, &run.Info, v)
	if err := r.Print(c, asJSON, false, cli.RunStyle(c)); err != nil {
		return cli.ExitWith(cli.WorseExitCode(r.ExitCode(), cli.ExitFailed), err)
	}
	cli.LeavePage(c, r, asJSON)
	if err := cli.WriteReports(c, []*cli.Reported{r}); err != nil {
		return cli.ExitWith(cli.WorseExitCode(r.ExitCode(), cli.ExitFailed), err)
	}
	return cli.ExitWith(final.ExitCode, nil)
}

// simulateAndAnnounce does a run in the simulator. That has nothing to heal, and its seed repeats it. So an
// interrupt ends the command at once, even while a long history is being checked or drawn.
func simulateAndAnnounce(c *cobra.Command, x experiment.Experiment, o judge.Options, asJSON bool) error {
	ctx := c.Context()
	_, err := cli.UnlessInterrupted(ctx, func() (experiment.Result, error) {
		r, err := Conduct(ctx, cli.NewProgress(c.ErrOrStderr()), x)
		if ctx.Err() != nil {
			return r, cli.InterruptionError(ctx)
		}
		return r, announce(c, x, o, r, err, asJSON)
	})
	return err
}
