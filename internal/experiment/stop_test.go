package experiment

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestARunStopsSoonAfterAViolation(t *testing.T) {
	needs.Declare(t, needs.Servers)
	x := fakeExperiment(t, &fake{stale: true})
	x.Load, x.StopOnViolation, x.Rate = time.Hour, true, 200
	r, err := Run(t.Context(), x, Watch{})
	must(t, err)
	if r.Verdict.Answer() != verdicts.Violated || !strings.Contains(strings.Join(r.Verdict.Warnings(), "\n"), "of 1h0m0s, because a promise was broken") {
		t.Errorf("%s, warnings %q", r.Verdict.Answer(), r.Verdict.Warnings())
	}
	h, err := r.Run.History()
	must(t, err)
	if last := h.Faults[len(h.Faults)-1]; last.F != "final-reads" {
		t.Errorf("the history ends with %s, expected the final reads", last.F)
	}
}

// What the nodes committed is only read at the end, but what clients saw is enough to stop. The
// leader of this cluster goes on when it is cut off, and does not ask the others before it answers.
func TestARunOnLeadersStopsToo(t *testing.T) {
	needs.Declare(t, needs.Servers)
	s := toys.NewKraft()
	s.Cluster.Brokers, s.Cluster.Off = 3, []string{"check-quorum", "quorum-confirm"}
	x := New(s)
	x.Place, x.Store, x.Load, x.Settle, x.StopOnViolation = systems.Processes, runtest.Store(t), 5*time.Minute, time.Second, true
	x.Faults, x.FaultFor, x.FaultEvery, x.Think = "isolate-leader", 8*time.Second, 10*time.Second, 30*time.Millisecond
	r, err := Run(t.Context(), x, Watch{})
	must(t, err)
	if r.Verdict.Paths["quorum"].Kept != verdicts.Violated || !strings.Contains(strings.Join(r.Verdict.Warnings(), "\n"), "of 5m0s, because a promise was broken") {
		t.Errorf("%s, warnings %q", r.Verdict.Paths["quorum"].Kept, r.Verdict.Warnings())
	}
}

func TestWithoutAPromiseNothingStopsARun(t *testing.T) {
	x := New(toys.NewPush())
	x.Place, x.StopOnViolation = systems.Processes, true
	x.Require = "none"
	if err := x.Check(); err == nil || !strings.Contains(err.Error(), "needs a promise") {
		t.Error(err)
	}
}
