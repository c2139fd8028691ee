package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestAFaultAimedAtTheLeaderLastsUntilItIsReplaced(t *testing.T) {
	const s = time.Second
	for _, test := range []struct {
		name, second  string
		takeover, end time.Duration
		want          string
	}{
		{"at least for its window", "pause-leader", 0, 60 * s, "[1s-3s 5s-7s]"},
		{"later faults wait", "pause-leader", 6 * s, 60 * s, "[1s-8s 9s-16s]"},
		{"other faults keep their length", "pause-node", 6 * s, 60 * s, "[1s-8s 9s-11s]"},
		{"up to the limit", "pause-leader", time.Hour, 60 * s, "[1s-11s 12s-22s]"},
		{"a repetition without time is left out", "pause-leader", 6 * s, 12 * s, "[1s-8s]"},
		{"another kind gets the time that is left", "kill-leader", 6 * s, 12 * s, "[1s-8s 9s-12s]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var events []histories.Event
			start, last := time.Now(), time.Now()
			n := &Nemesis{
				Cluster: newFake(3), Healthy: s, Rand: rand.New(rand.NewPCG(1, 2)),
				Windows: []Window{{fault(t, "pause-leader"), s, 3 * s}, {fault(t, test.second), 5 * s, 7 * s}},
				Note: func(e histories.Event) {
					e.Time, last = int64(time.Since(start)), time.Now()
					events = append(events, e)
				},
				Succession: &Succession{Limit: 10 * s, End: test.end, Replaced: func(string) bool { return time.Since(last) >= test.takeover }},
			}
			err := n.Run(t.Context())
			var got []string
			for _, f := range histories.FaultSpans(events) {
				got = append(got, fmt.Sprint(time.Duration(f.From), "-", time.Duration(f.To)))
			}
			if err != nil || fmt.Sprint(got) != test.want {
				t.Errorf("%s: got %v, %v; want %s", test.name, got, err, test.want)
			}
		})
	}
}

func TestAFaultLastsUntilItsOverlapIsMeasured(t *testing.T) {
	const s = time.Second
	for second, want := range map[string]string{
		"pause-leader": "[1s-23s 24s-46s]", // the first wait has postponed the end, and the second has not
		"kill-leader":  "[1s-23s 24s-46s 47s-1m9s]",
	} {
		synctest.Test(t, func(t *testing.T) {
			var events []histories.Event
			start := time.Now()
			n := &Nemesis{
				Cluster: newFake(3), Healthy: s, Rand: rand.New(rand.NewPCG(1, 2)),
				Windows: []Window{{fault(t, "pause-leader"), s, 3 * s}, {fault(t, second), 5 * s, 7 * s}, {fault(t, "pause-leader"), 9 * s, 11 * s}},
				Note: func(e histories.Event) {
					e.Time = int64(time.Since(start))
					events = append(events, e)
				},
				Succession: &Succession{Limit: 10 * s, End: 12 * s, Replaced: func(string) bool { return true }},
			}
			n.Succession.AwaitOverlaps = func(context.Context) {
				if spans := histories.FaultSpans(events); spans[len(spans)-1].Stop == histories.Open {
					time.Sleep(20 * s)
				}
			}
			err := n.Run(t.Context())
			var got []string
			for _, f := range histories.FaultSpans(events) {
				got = append(got, fmt.Sprint(time.Duration(f.From), "-", time.Duration(f.To)))
			}
			if err != nil || fmt.Sprint(got) != want {
				t.Errorf("%s: got %v, %v; want %s", second, got, err, want)
			}
		})
	}
}
