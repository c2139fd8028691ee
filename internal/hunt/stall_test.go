package hunt

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestAStalledClusterGetsTheMachineToItself(t *testing.T) {
	for _, c := range []struct {
		othersEnd, settle time.Duration
		reported          bool
		want              time.Duration
	}{
		{5 * time.Second, time.Second, false, 30 * time.Second},
		{5 * time.Second, 45 * time.Second, false, 50 * time.Second},
		{55 * time.Second, time.Second, false, 70 * time.Second},
		{55 * time.Second, time.Minute, true, 10 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			all := stallTracker{reported: c.reported}
			_, done := all.trackTrial(0, false)
			defer time.AfterFunc(c.othersEnd, done).Stop()
			s, _ := all.trackTrial(c.settle, false)
			start := time.Now()
			for again := true; again; again = s.shouldKeepWaiting() {
				time.Sleep(10 * time.Second)
			}
			if got := time.Since(start); got != c.want || all.hasWaitingTrial() == c.reported {
				t.Errorf("%+v: waited %v; pending: %v", c, got, all.hasWaitingTrial())
			}
			s.faultsChanged("")
			if all.hasWaitingTrial() {
				t.Error("a trial that goes on holds the others up")
			}
		})
	}
}

func TestOnlyTimeoutsAtTheEndExcuseAStall(t *testing.T) {
	const s = int64(time.Second)
	for call, want := range map[int64]bool{s: false, 29 * s: true} {
		h := &histories.History{Operations: []histories.Operation{{Call: call, Return: call + s}, {Call: 30 * s, Return: 30*s + 1}}}
		if got := timedOut(h, time.Second); got != want {
			t.Errorf("a timeout at %d: got %v", call, got)
		}
	}
}

func TestARetrialBeginsWithTheLastMove(t *testing.T) {
	const s = time.Second
	got := ""
	for _, line := range stallRetrySchedule([]Fault{{0, s, "a"}, {2 * s, s, "await recovery"}, {2 * s, s, "b"}, {4 * s, s, "await recovery"}}) {
		got += strings.ReplaceAll(line.What, "await recovery", ".")
	}
	if got != "b.b.b.b.a.b." {
		t.Error(got)
	}
}

func TestShrinkingBeginsWithWholeMoves(t *testing.T) {
	suspects := []Fault{{0, 1, "a"}, {2, 1, "b"}, {3, 1, "c"}, {4, 1, "d"}, {5, 1, "e"}}
	lines := inOrder(append([]Fault{{2, 1, "await recovery"}, {7, 1, "await recovery"}}, suspects...))
	if got := likeliestSuspects(lines, suspects); len(got) != 4 || got[0].What != "b" {
		t.Error(got)
	}
}
