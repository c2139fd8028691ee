package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// slowWrites is a cluster that acknowledges writes and replaces its leader at given times.
type slowWrites struct{ write, failover time.Time }

func (w slowWrites) AwaitWrite(ctx context.Context, _ float64) { sleepUntil(ctx, w.write) }
func (w slowWrites) Replaced(string) bool                      { return !time.Now().Before(w.failover) }

func TestAScriptAwaitsTheCluster(t *testing.T) {
	const text = `at 0s for 10s await write
at 0s for 1s isolate-leader
at 500ms for 5s await failover
at 500ms for 1s pause-node follower-1
at 2s for 1s kill-node on * election * #1 within 3s
`
	for _, c := range []struct {
		write, failover time.Duration
		want            string
	}{
		{0, 0, "[0s isolate-leader 1s 500ms pause-node 1.5s]"},
		{2 * time.Second, 4 * time.Second, "[2s isolate-leader 4.5s 4s pause-node 5s]"},
		{time.Hour, time.Hour, "[10s isolate-leader 16s 15.5s pause-node 16.5s]"}, // only the limits
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster, start := newFake(3), time.Now()
			script, err := parse(cluster, text)
			if err != nil {
				t.Fatal(err)
			}
			var played Script
			var mu sync.Mutex
			times := map[string]time.Duration{}
			n := Nemesis{
				Cluster: cluster, Script: script, Rand: rand.New(rand.NewPCG(1, 2)), Elections: &Elections{},
				Writes: slowWrites{start.Add(c.write), start.Add(c.failover)}, Played: func(s Step) { played = append(played, s) },
				Missed: func(why string) { t.Error(why) },
				Note: func(e histories.Event) {
					mu.Lock()
					defer mu.Unlock()
					times[e.F] = time.Since(start)
				},
			}
			if err := n.Run(t.Context()); err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, name := range []string{"isolate-leader", "pause-node"} {
				got = append(got, fmt.Sprint(times["start-"+name], " ", name, " ", times["stop-"+name]))
			}
			if fmt.Sprint(got) != c.want {
				t.Errorf("got %v, want %s", got, c.want)
			}
			// The fault whose event never came is left out, and all other lines keep their times.
			if again, err := parse(cluster, played.String()); err != nil || again.String() != script[:4].String() {
				t.Errorf("played\n%v%v", played, err)
			}
		})
	}
}

func TestAScriptTellsWhatItAwaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, start := newFake(3), time.Now()
		script, err := parse(cluster, "at 0s for 10s await write\nat 1s for 5s await failover\n")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		n := Nemesis{
			Cluster: cluster, Script: script, Elections: &Elections{}, Writes: slowWrites{start.Add(time.Second), start.Add(time.Hour)},
			Await: func(state State, limit time.Duration) func(bool) {
				return func(expired bool) { got = append(got, fmt.Sprint(state, " ", limit, " ", expired)) }
			},
		}
		if err := n.Run(t.Context()); err != nil || fmt.Sprint(got) != "[write 10s false failover 5s true]" {
			t.Errorf("got %v, %v", got, err)
		}
	})
}

func TestBadLinesThatAwait(t *testing.T) {
	for line, want := range map[string]string{
		"at 1s await":          `s:1: expected only write, pending-write, election, failover, event or recovery after "await"`,
		"at 1s await write n1": "s:1: expected only write",
		"at 1s for 1s kill-node on * election within 0": `s:1: expected a time such as 3s or 500ms after "within"`,
	} {
		if _, err := parse(newFake(3), line); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", line, err, want)
		}
	}
}
