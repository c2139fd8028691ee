package main

import (
	"cmp"
	"context"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checkRun judges a run again, as check does. The error has the exit code if there is no verdict.
func checkRun(ctx context.Context, run *runs.Run, o checker.Options) (*verdicts.Verdict, error) {
	r := judge.Again(ctx, judge.OfRun(run), judge.Options{Check: o})
	return r.Verdict, cmp.Or(cli.ErrorOfResult(&r), r.RunErr)
}
