package serve

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestFateOfAPromise(t *testing.T) {
	for _, c := range []struct {
		name   string
		v      checker.Verdict
		want   fate
		clause string
	}{
		{"a promise that held was kept", checker.Verdict{HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: checker.OrderedLag, Kept: checker.Holds}}}, kept, "every promise was kept"},
		{"one that did not was broken", checker.Verdict{
			HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: checker.OrderedLag, Kept: checker.Violated}},
		}, broken, "a promise was broken"},
		{"nobody knows of one that was not decided", checker.Verdict{
			HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: checker.OrderedLag, Kept: checker.Undecided}},
		}, undecided, "a promise is undecided"},
		{"a divergent run of a system that promises nothing has kept nothing", checker.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: checker.None, Verdict: checker.ClassDivergent, Kept: checker.Holds},
			},
		}, unpromised, "nothing was promised"},
		{"one path that promises something is enough", checker.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: checker.None, Kept: checker.Holds},
				Paths: map[string]*verdicts.PathResult{
					"broker": {Promise: checker.None, Kept: checker.Holds}, "quorum": {Promise: checker.Linearizable, Kept: checker.Holds},
				},
			},
		}, kept, "every promise was kept"},
		{"the system's own log breaks a promise too", checker.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: checker.OrderedLag, Kept: checker.Holds},
				WithLog:    &checker.WithLog{Kept: checker.Violated},
			},
		}, broken, "a promise was broken"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := fateOf(&c.v); got != c.want || got.Clause() != c.clause {
				t.Errorf("%s, %q; expected %s, %q", got, got.Clause(), c.want, c.clause)
			}
		})
	}
}
