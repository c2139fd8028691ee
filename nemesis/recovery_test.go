package nemesis

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

func TestAScriptEndsIfTheClusterDoesNotRecover(t *testing.T) {
	const text = "at 0s for 1s pause-node n1\nat 2s for 5s await recovery\nat 3s for 1s kill-node n2\n"
	const stalled = "1 faults, [s:2: await recovery: no write succeeded after the faults had ended]"
	for _, c := range []struct {
		write time.Duration
		again int
		want  string
	}{
		{6 * time.Second, 0, "8s, 2 faults, []"},
		{8 * time.Second, 0, "7s, " + stalled},
		{8 * time.Second, 1, "10s, 2 faults, []"},
		{time.Hour, 2, "17s, " + stalled},
	} {
		synctest.Test(t, func(t *testing.T) {
			script, err := ParseScript([]byte(text), "s", Settings{})
			if err != nil {
				t.Fatal(err)
			}
			var events []histories.Event
			var missed []string
			start := time.Now()
			n := &Nemesis{
				Cluster: newFake(3), Script: script, Rand: rand.New(rand.NewPCG(1, 2)), Writes: slowWrites{write: start.Add(c.write)},
				Note:   func(e histories.Event) { events = append(events, e) },
				Missed: func(why string) { missed = append(missed, why) },
				Overdue: func() bool {
					c.again--
					return c.again >= 0
				},
			}
			err = n.Run(t.Context())
			if got := fmt.Sprintf("%v, %d faults, %v", time.Since(start), len(histories.FaultSpans(events)), missed); got != c.want || err != nil {
				t.Errorf("got %s and %v, want %s", got, err, c.want)
			}
		})
	}
}

func TestAScriptEndsAtARecoveryOnceItIsEnough(t *testing.T) {
	const text = "at 0s for 1s pause-node n1\nat 0s for 1s kill-node on n3 election within 1m\nat 2s await recovery\n" +
		"at 3s for 1s kill-node n2\nat 5s await recovery\n"
	for enough, want := range map[bool]string{true: "2s, 1 faults, []", false: "5s, 2 faults, []"} {
		synctest.Test(t, func(t *testing.T) {
			script, err := ParseScript([]byte(text), "s", Settings{})
			if err != nil {
				t.Fatal(err)
			}
			var events []histories.Event
			var missed []string
			start := time.Now()
			n := &Nemesis{
				Cluster: newFake(3), Script: script, Rand: rand.New(rand.NewPCG(1, 2)), Enough: func() bool { return enough },
				Note:   func(e histories.Event) { events = append(events, e) },
				Missed: func(why string) { missed = append(missed, why) },
			}
			err = n.Run(t.Context())
			if got := fmt.Sprintf("%v, %d faults, %v", time.Since(start), len(histories.FaultSpans(events)), missed); got != want || err != nil {
				t.Errorf("got %s and %v, want %s", got, err, want)
			}
		})
	}
}
