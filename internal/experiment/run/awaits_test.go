package run

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/failover"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestAWaitForAWriteSaysIfTheWritesTimedOut(t *testing.T) {
	for _, test := range []struct {
		name    string
		outcome histories.Type
		took    time.Duration
		expired bool
		want    string
	}{
		{"timeouts", histories.Info, 3 * time.Second, true, "waited 12s for a write in vain, while 4 of 4 writes timed out; if the cluster is only slow, raise --op-timeout, for example to 6s"},
		{"refusals", histories.Fail, 3 * time.Second, true, ""},
		{"lost connections", histories.Info, time.Millisecond, true, ""},
		{"a write succeeded at last", histories.Info, 3 * time.Second, false, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var shown []string
			r := &activeRun{Plan: &plan.Plan{}, failovers: failover.NewWatch(time.Second)}
			r.run = &runs.Run{Info: runs.Info{Settings: map[string]string{"op-timeout": "1s"}}}
			r.watch.Awaiting = func(what string) { shown = append(shown, what) }
			done := r.followAwait(nemesis.Written, time.Minute)
			for range 4 {
				r.failovers.Observe(histories.Event{Type: histories.Invoke, F: "write"})
				time.Sleep(test.took)
				r.failovers.Observe(histories.Event{Type: test.outcome, F: "write"})
			}
			done(test.expired)
			if (r.writesTimedOut == "") != (test.want == "") || !strings.Contains(r.writesTimedOut, test.want) {
				t.Errorf("%s: got %q, want %q", test.name, r.writesTimedOut, test.want)
			}
			if !slices.Equal(shown, []string{"a write to succeed (at most 1m0s)", ""}) {
				t.Errorf("%s: the progress showed %q", test.name, shown)
			}
		})
	}
}

func TestTheProgressCanNameEveryState(t *testing.T) {
	for _, state := range nemesis.States() {
		if awaitedStates[state] == "" {
			t.Errorf("no text for %s", state)
		}
	}
}
