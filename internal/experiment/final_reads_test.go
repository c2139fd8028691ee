package experiment

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// replicated is a fake whose second path has another promise.
type replicated struct {
	*fake
	promise     verdicts.Level
	usualSettle time.Duration
}

func (r replicated) Describe() systems.Description {
	d := r.fake.Describe()
	d.Workloads[0].Paths[1].Promise = string(r.promise)
	d.Usual.Settle = r.usualSettle
	return d
}

func TestFinalReadsTellAStuckReplicaFromASlowOne(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	const never = time.Hour
	for _, test := range []struct {
		name      string
		promise   verdicts.Level
		catchesUp time.Duration
		want      verdicts.Answer
	}{
		{"in time", verdicts.OrderedLag, time.Second, verdicts.Holds},
		{"eventual", verdicts.Eventual, time.Second, verdicts.Holds},
		{"slow", verdicts.OrderedLag, 8 * time.Second, verdicts.Undecided},
		{"stuck", verdicts.OrderedLag, never, verdicts.Violated},
		{"never converges", verdicts.Eventual, never, verdicts.Violated},
		{"promises nothing", verdicts.None, never, verdicts.Holds},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := replicated{&fake{}, test.promise, time.Minute}
			s.frozen.Store(true)
			defer time.AfterFunc(test.catchesUp, func() { s.frozen.Store(false) }).Stop()
			x := New(s)
			x.Store = runtest.Store(t)
			x.Read = "all"
			x.Settle = 2 * time.Second
			r, err := Run(t.Context(), x, Watch{})
			must(t, err)
			v, err := Judge(t.Context(), r.Run, checker.Options{})
			must(t, err)
			if v.Answer() != test.want || v.Warns(verdicts.CodeSettledLate) != (test.want == verdicts.Undecided) {
				t.Errorf("%s: %s: %s, %v", test.name, v.Answer(), v.Reason, v.Notes)
			}
		})
	}
}
