package toys

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lateArrivals returns when a broker applied a push that set it back, as its own trace has it.
func lateArrivals(o *Outcome, broker string) (arrivals []time.Duration) {
	newest := map[string]int32{}
	for _, e := range o.Trace {
		if t := e.Trace; e.Kind == sim.Noted && string(e.Node) == broker && t.What == "push-applied" && t.Why == "UpdateMetadata" {
			if t.Epoch < newest[t.Key] {
				arrivals = append(arrivals, e.At)
			}
			newest[t.Key] = t.Epoch
		}
	}
	return arrivals
}

// One push is late. The others are delayed too little to do harm, or go to other brokers.
func TestTheLatePushIsAmongTheCandidates(t *testing.T) {
	setbacks := 0
	for seed := range uint64(scale.Count(t, 40)) {
		const delay = 5 * time.Second
		late := func(at, amount time.Duration, broker node.ID) sim.Fault {
			return sim.Fault{At: at, Kind: "delay-message", Amount: amount, Message: "UpdateMetadata", Nth: 1, Nodes: []node.ID{"@controller"}, Peers: []node.ID{broker}}
		}
		o, err := Trial{
			Config: Config{Seed: seed, Trace: true, Settings: processes.Settings{System: "push", Controllers: 3, Brokers: 3, Partitions: 2 + 20*int(seed%2)}},
			Think:  time.Duration(seed%3) * 150 * time.Millisecond,
			Warmup: 6 * time.Second, Load: 9 * time.Second, Settle: 2 * time.Second,
			Schedule: func(*Cluster) []sim.Fault {
				faults := []sim.Fault{late(8*time.Second, delay, "b2"), late(6*time.Second, time.Millisecond, "b2"), late(14*time.Second, time.Millisecond, "b2")}
				for at := 7 * time.Second; at < 15*time.Second; at += time.Second {
					faults = append(faults, late(at, time.Millisecond, "b3"))
				}
				return faults
			},
		}.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		arrivals := lateArrivals(o, "b2")
		culprit := func(f verdicts.Fault) bool {
			arrived := time.Duration(*f.FromMS*float64(time.Millisecond)) + delay
			return slices.ContainsFunc(arrivals, func(at time.Duration) bool { return (at - arrived).Abs() < 100*time.Millisecond })
		}
		for _, e := range o.Verdict.Episodes {
			if slices.ContainsFunc(e.Faults(), func(f verdicts.Fault) bool { return e.Path == "broker" && f.Targets[1] != e.Node }) {
				t.Errorf("seed %d: a message to another broker is named: %s", seed, e.Text)
			}
			if e.Kind == verdicts.EpisodeContradiction {
				setbacks++
				if e.Node != "b2" || !slices.ContainsFunc(e.Faults(), culprit) {
					t.Errorf("seed %d: b2 went back at %v, but: %s", seed, arrivals, e.Text)
				}
			}
		}
		for _, a := range o.Verdict.Paths["broker"].Anomalies {
			if a.Kind == verdicts.KindRegress && (CauseOf(&a) != CauseOutOfOrder || strings.Contains(a.Text, " b3 (")) {
				t.Errorf("seed %d: %s: %s", seed, a.Text, a.Cause)
			}
		}
	}
	if setbacks < scale.Floor(t, 10) {
		t.Errorf("a broker went back only %d times", setbacks)
	}
}

// A broker is cut off. Before that it is paused for a moment, and meanwhile so is another one.
func TestTheCutIsNamedAmongDecoys(t *testing.T) {
	for seed := range uint64(scale.Count(t, 20)) {
		o, err := Trial{
			Config: Config{Seed: seed, Settings: processes.Settings{System: "kraft", Controllers: 3, Brokers: 3, Partitions: 3}},
			Warmup: 6 * time.Second, Load: 8 * time.Second, Settle: 6 * time.Second,
			Schedule: func(*Cluster) []sim.Fault {
				return []sim.Fault{
					{At: 7 * time.Second, For: 50 * time.Millisecond, Kind: "pause-node", Nodes: []node.ID{"b2"}},
					{At: 8 * time.Second, For: 5 * time.Second, Kind: "isolate-node", Nodes: []node.ID{"b2"}},
					{At: 8 * time.Second, For: 200 * time.Millisecond, Kind: "pause-node", Nodes: []node.ID{"b3"}},
				}
			},
		}.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if e := o.Verdict.Episodes[0]; e.Node != "b2" || e.Fault == nil || e.Fault.Name != "isolate-node" {
			t.Errorf("seed %d: %s", seed, e.Text)
		}
	}
}
