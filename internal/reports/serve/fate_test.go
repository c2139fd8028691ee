package serve

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestFateOfAPromise(t *testing.T) {
	for _, c := range []struct {
		name   string
		v      verdicts.Verdict
		want   fate
		clause string
	}{
		{"a promise that held was kept", verdicts.Verdict{HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: verdicts.OrderedLag, Kept: verdicts.Holds}}}, kept, "every promise was kept"},
		{"one that did not was broken", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: verdicts.OrderedLag, Kept: verdicts.Violated}},
		}, broken, "a promise was broken"},
		{"nobody knows of one that was not decided", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: verdicts.OrderedLag, Kept: verdicts.Undecided}},
		}, undecided, "a promise is undecided"},
		{"a divergent run of a system that promises nothing has kept nothing", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: verdicts.None, Class: verdicts.ClassDivergent, Kept: verdicts.Holds},
			},
		}, unpromised, "nothing was promised"},
		{"one path that promises something is enough", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: verdicts.None, Kept: verdicts.Holds},
				Paths: map[string]*verdicts.PathResult{
					"broker": {Promise: verdicts.None, Kept: verdicts.Holds}, "quorum": {Promise: verdicts.Linearizable, Kept: verdicts.Holds},
				},
			},
		}, kept, "every promise was kept"},
		{"the system's own log breaks a promise too", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: verdicts.OrderedLag, Kept: verdicts.Holds},
				WithLog:    &verdicts.WithLog{Kept: verdicts.Violated},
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
