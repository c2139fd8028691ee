package experiment

import (
	"context"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads"
)

func TestAnInterruptedRunCanFailButCannotPass(t *testing.T) {
	needs.Declare(t, needs.Servers)
	for want, f := range map[verdicts.Answer]*fake{verdicts.Undecided: {}, verdicts.Violated: {stale: true}} {
		t.Run(string(want), func(t *testing.T) {
			t.Parallel()
			x := fakeExperiment(t, f)
			x.Load = time.Hour
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			r, err := Run(ctx, x, Watch{Load: func(_, _ time.Duration, c workloads.Counts) {
				if c.OK > 200 {
					interrupt()
				}
			}})
			must(t, err)
			again, err := Judge(t.Context(), r.Run, checker.Options{})
			must(t, err)
			for _, v := range []*verdicts.Verdict{r.Verdict, again} {
				if u := v.Unfinished; v.Answer() != want || u == nil || u.Killed || u.RanMS <= 0 || u.PlannedMS != 3600e3 {
					t.Errorf("%s, %+v", v.Answer(), u)
				}
			}
		})
	}
}
