package nemesis

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// pacedRun returns the faults of 30 s on a cluster whose failovers take so long, and which elects
// again for unsteady after each heal.
func pacedRun(t *testing.T, pace Pace, failover, unsteady time.Duration, faults ...string) (spans []histories.FaultSpan) {
	synctest.Test(t, func(t *testing.T) {
		var events []histories.Event
		start, last := time.Now(), time.Now()
		for _, name := range faults {
			pace.Faults = append(pace.Faults, fault(t, name))
		}
		pace.Steady = func() time.Duration { return max(0, time.Since(last)-unsteady) }
		pace.AwaitWrite = func(context.Context, float64) {}
		n := &Nemesis{
			Cluster: newFake(3), Healthy: 2 * time.Second, Rand: rand.New(rand.NewPCG(1, 2)),
			Note: func(e histories.Event) {
				e.Time, last = int64(time.Since(start)), time.Now()
				events = append(events, e)
			},
			Succession: &Succession{
				Limit: 10 * time.Second, End: 28 * time.Second, Pace: &pace,
				Replaced: func(string) bool { return time.Since(last) >= failover },
			},
		}
		if err := n.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		spans = histories.FaultSpans(events)
	})
	return spans
}

func TestFaultsKeepThePaceOfTheCluster(t *testing.T) {
	const s, ms = time.Second, time.Millisecond
	usual := Pace{For: 4 * s, Rest: 4 * s}
	for _, test := range []struct {
		name               string
		pace               Pace
		failover, unsteady time.Duration
		least              int              // faults
		lasts, rests       [2]time.Duration // bounds
	}{
		{"quick", usual, 400 * ms, 0, 20, [2]time.Duration{600 * ms, 620 * ms}, [2]time.Duration{400 * ms, 620 * ms}},
		{"slow", usual, 5 * s, 0, 3, [2]time.Duration{6 * s, 6*s + 20*ms}, [2]time.Duration{2 * s, 2*s + 20*ms}},
		{"a returning node causes an election", usual, 400 * ms, s, 10, [2]time.Duration{600 * ms, 620 * ms}, [2]time.Duration{1400 * ms, 1620 * ms}},
		{"never steady", usual, 400 * ms, time.Hour, 5, [2]time.Duration{600 * ms, 620 * ms}, [2]time.Duration{4 * s, 4*s + 20*ms}},
		{"a given rest", Pace{For: 4 * s, Rest: 3 * s, FixedRest: true}, 400 * ms, 0, 7, [2]time.Duration{600 * ms, 620 * ms}, [2]time.Duration{3 * s, 3*s + 20*ms}},
		{"no successor", usual, time.Hour, 0, 2, [2]time.Duration{10 * s, 10 * s}, [2]time.Duration{4 * s, 4*s + 20*ms}},
	} {
		spans := pacedRun(t, test.pace, test.failover, test.unsteady, "pause-leader", "kill-leader")
		if len(spans) < test.least || spans[0].Name == spans[1].Name || spans[len(spans)-1].To > int64(28*s) {
			t.Fatalf("%s: want at least %d faults of both kinds that end in time, got %v", test.name, test.least, spans)
		}
		for i, f := range spans {
			if d := time.Duration(f.To - f.From); d < test.lasts[0] || d > test.lasts[1] {
				t.Errorf("%s: fault %d lasts %v, want %v", test.name, i, d, test.lasts)
			}
			if d := time.Duration(f.From - spans[max(0, i-1)].To); i > 0 && (d < test.rests[0] || d > test.rests[1]) {
				t.Errorf("%s: the rest before fault %d lasts %v, want %v", test.name, i, d, test.rests)
			}
		}
	}
}

func TestOnlyAnActionThatWasMeasuredIsShortenedAtOtherNodes(t *testing.T) {
	measured, shortened := false, false
	for _, f := range pacedRun(t, Pace{For: 2 * time.Second, Rest: time.Second}, 300*time.Millisecond, 0, "pause-leader", "pause-node", "kill-node") {
		want := 2 * time.Second
		switch {
		case f.Name == "pause-leader":
			measured = true
			continue
		case f.Name == "pause-node" && measured:
			want, shortened = 1200*time.Millisecond, true
		}
		if got := time.Duration(f.To - f.From); got != want {
			t.Errorf("%s lasts %v, want %v", f.Name, got, want)
		}
	}
	if !shortened {
		t.Error("no pause of a node came after one of the leader")
	}
}

func TestMissedFaultsAreRepeatedWithinLimits(t *testing.T) {
	const end = 28 * time.Second
	for _, test := range []struct {
		name            string
		misses, repeats int
		rest            time.Duration
	}{
		{"a hit", 0, 0, 4 * time.Second},
		{"two misses", 2, 2, 4 * time.Second},
		{"only misses", 100, MaxRepeats, 4 * time.Second},
		{"the time is up", 100, 2, MaxRepeatTime / 2},
	} {
		pace := Pace{For: 4 * time.Second, Rest: test.rest, FixedRest: true}
		planned := len(pacedRun(t, pace, 5*time.Second, 0, "pause-leader"))
		asked := 0
		pace.Missed = func(context.Context) []Fault {
			if asked++; asked > test.misses {
				return nil
			}
			return []Fault{fault(t, "pause-leader")}
		}
		spans := pacedRun(t, pace, 5*time.Second, 0, "pause-leader")
		last := spans[len(spans)-1]
		if len(spans) != planned+test.repeats || time.Duration(last.To-last.From) < 5*time.Second {
			t.Errorf("%s: want %d whole faults after the %d that fit into %v, got %v", test.name, test.repeats, planned, end, spans)
		}
	}
}
