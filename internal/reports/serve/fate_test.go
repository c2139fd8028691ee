package serve

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestFateOfAPromise(t *testing.T) {
	for _, c := range []struct {
		name string
		v    verdicts.Verdict
		want fate
	}{
		{"a promise that held was kept", verdicts.Verdict{HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: verdicts.OrderedLag, Kept: verdicts.Holds}}}, kept},
		{"one that did not was broken", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: verdicts.OrderedLag, Kept: verdicts.Violated}},
		}, broken},
		{"nobody knows of one that was not decided", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{PathResult: verdicts.PathResult{Promise: verdicts.OrderedLag, Kept: verdicts.Undecided}},
		}, undecided},
		{"a divergent run of a system that promises nothing has kept nothing", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: verdicts.None, Class: verdicts.ClassDivergent, Kept: verdicts.Holds},
			},
		}, unpromised},
		{"one path that promises something is enough", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: verdicts.None, Kept: verdicts.Holds},
				Paths: map[string]*verdicts.PathResult{
					"broker": {Promise: verdicts.None, Kept: verdicts.Holds}, "quorum": {Promise: verdicts.Linearizable, Kept: verdicts.Holds},
				},
			},
		}, kept},
		{"the system's own log breaks a promise too", verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{Promise: verdicts.OrderedLag, Kept: verdicts.Holds},
				WithLog:    &verdicts.WithLog{Kept: verdicts.Violated},
			},
		}, broken},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := fateOf(&c.v); got != c.want {
				t.Errorf("%s, expected %s", got, c.want)
			}
		})
	}
}
