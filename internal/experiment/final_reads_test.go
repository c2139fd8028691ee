package experiment

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

// replicated is a fake whose second path has another promise.
type replicated struct {
	*fake
	promise     checker.Level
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
		promise   checker.Level
		catchesUp time.Duration
		want      checker.Answer
	}{
		{"in time", checker.OrderedLag, time.Second, checker.Holds},
		{"eventual", checker.Eventual, time.Second, checker.Holds},
		{"slow", checker.OrderedLag, 8 * time.Second, checker.Undecided},
		{"stuck", checker.OrderedLag, never, checker.Violated},
		{"never converges", checker.Eventual, never, checker.Violated},
		{"promises nothing", checker.None, never, checker.Holds},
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
			if v.Answer() != test.want || v.Warns(checker.CodeSettledLate) != (test.want == checker.Undecided) {
				t.Errorf("%s: %s: %s, %v", test.name, v.Answer(), v.Reason, v.Notes)
			}
		})
	}
}
