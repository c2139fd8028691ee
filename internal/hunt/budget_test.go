package hunt

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Each trial has ten moves of 10 s, and ends early only if it is told to.
func TestAHuntKeepsToItsBudgets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := fake(t.TempDir(), func(Trial) []Symptom { return []Symptom{{What: lostWrites}} })
		h.For = 25 * time.Second
		h.ShrinkFor = 5 * time.Second
		h.Repeat = 0
		h.now = time.Now
		play := h.play
		h.play = func(ctx context.Context, trial Trial, patient bool) (trialOutcome, error) {
			for moves := 0; moves < 10 && ctx.Err() == nil && (trial.enough == nil || !trial.enough()); moves++ {
				select {
				case <-time.After(10 * time.Second):
				case <-ctx.Done():
				}
			}
			return play(ctx, trial, patient)
		}
		began := time.Now()
		s, err := h.Run(t.Context())
		must(t, err)
		if took := time.Since(began); took != 35*time.Second || len(s.Findings) != 1 || !s.Finished {
			t.Errorf("it took %v: %+v", took, s)
		}
	})
}

func TestNoTrialAwaitsAFailoverOnceTheLeaderIsKnownToStay(t *testing.T) {
	h := huntOf("zookeeper")
	awaits := func() (n int) {
		for number := range 10 {
			trial, err := h.generateTrial(t.Context(), 1, number, scheduleSize{moves: maxMoves}, true)
			must(t, err)
			n += strings.Count(trial.scheduleText(), "failover") + strings.Count(trial.scheduleText(), "election")
		}
		return n
	}
	before := awaits()
	h.pace.recordTrial(Trial{}, trialOutcome{missedFailovers: maxMissedFailovers}, 0)
	fixed := awaits()
	h.pace.recordTrial(Trial{}, trialOutcome{leaderChanges: 1}, 0)
	if after := awaits(); before == 0 || fixed > 0 || after == 0 {
		t.Errorf("%d lines await one at first, %d with a fixed leader, and %d after a change of leader", before, fixed, after)
	}
}

func TestAFindingLosesTheMovesAfterItsProof(t *testing.T) {
	const s = time.Second
	lines := []Fault{{0, s, "kill-leader"}, {2 * s, s, "await recovery"}, {3 * s, s, "pause-leader"}, {5 * s, s, "await recovery"}}
	if first, both := upTo(lines, lines[0]), upTo(lines, lines[2]); len(first) != 2 || len(both) != 4 {
		t.Errorf("got %v and %v", first, both)
	}
}
