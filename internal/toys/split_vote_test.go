package toys

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// cutOffKraft cuts off the active controller of kraft. It reports whether the first election
// found a successor, and whether the old leader served stale reads.
func cutOffKraft(t *testing.T, seed uint64, on []string, faults ...sim.Fault) (atOnce, deposed bool) {
	t.Helper()
	const cut = 3500 * time.Millisecond
	trial := Trial{
		Config: Config{Settings: processes.Settings{System: "kraft", Controllers: 3, Brokers: 3, Partitions: 1, On: on}, Seed: seed},
		Warmup: 3 * time.Second, Load: 4 * time.Second, Think: 50 * time.Millisecond, Clients: 12,
	}
	trial.Schedule = func(k *Cluster) []sim.Fault {
		k.OnTrace(func(_ node.ID, e node.Trace) {
			// A second election cannot begin before the old leader resigns.
			if since := k.Now() - cut; e.What == "active" && since > 0 && since < 2500*time.Millisecond {
				atOnce = true
			}
		})
		return append(faults, sim.Fault{At: cut, Kind: "isolate-node", Nodes: []node.ID{"@controller"}})
	}
	o, err := trial.Run(t.Context())
	if err != nil || o.Broken != nil {
		t.Fatalf("seed %d: %v, %+v", seed, err, o)
	}
	return atOnce, slices.ContainsFunc(o.Verdict.Episodes, func(e verdicts.Episode) bool { return e.DeposedLeader })
}

func TestASplitVoteHidesTheDeposedLeader(t *testing.T) {
	split := 0
	for seed := range uint64(12) {
		atOnce, deposed := cutOffKraft(t, seed, nil)
		if !atOnce {
			split++
		}
		if !atOnce && deposed {
			t.Errorf("seed %d: a deposed leader answered, although the first election failed", seed)
		}
	}
	if split == 0 {
		t.Error("no vote was split")
	}
}

func TestWithTieBreakTheFirstElectionSucceeds(t *testing.T) {
	// The follower that misses the last records times out first, and is refused.
	behind := sim.Fault{At: 3300 * time.Millisecond, For: 300 * time.Millisecond, Kind: "cut-one-way", Nodes: []node.ID{"@controller"}, Peers: []node.ID{"c2"}}
	for seed := range uint64(12) {
		for _, faults := range [][]sim.Fault{nil, {behind}} {
			if atOnce, _ := cutOffKraft(t, seed, []string{"tie-break"}, faults...); !atOnce {
				t.Errorf("seed %d, with %v: the first election failed", seed, faults)
			}
		}
	}
}
