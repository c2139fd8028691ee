package toys

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func cutOffTrial(system string, seed uint64, target node.ID, prepare func(*Cluster)) Trial {
	return Trial{
		Config: Config{Seed: seed, Settings: processes.Settings{System: system, Controllers: 3, Brokers: 3, Partitions: 3}},
		Warmup: 6 * time.Second, Load: 20 * time.Second, Settle: 12 * time.Second,
		Schedule: func(k *Cluster) []sim.Fault {
			prepare(k)
			return []sim.Fault{
				{At: 8 * time.Second, For: 14 * time.Second, Kind: "isolate-node", Nodes: []node.ID{target}},
				{At: 8 * time.Second, For: 14 * time.Second, Kind: "clock-drift", PerMille: -700, Nodes: []node.ID{target}},
			}
		},
	}
}

// The oracle looks into the simulated machines and their store, and uses neither the recorded
// terms nor the checker.
func TestEpisodesAgreeWithTheSimulator(t *testing.T) {
	for _, system := range processes.Systems() {
		found := 0
		for seed := range uint64(4) {
			var old, next node.ID
			var takeover time.Duration
			o, err := cutOffTrial(system, seed, "@controller", func(k *Cluster) {
				k.At(8*time.Second, func() { old = k.Active() })
				k.OnTurn(func(node.ID, node.Machine) {
					if now := k.Active(); old != "" && next == "" && now != "" && now != old {
						next, takeover = now, k.Now()
					}
				})
			}).Run(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			all, deposed := 0, 0
			for _, e := range o.Verdict.Episodes {
				all += e.StaleReads
				if !e.DeposedLeader {
					continue
				}
				deposed += e.StaleReads
				if e.Node != string(old) || e.Path != "leader" || len(e.Faults()) != 2 || e.Faults()[0].Name != "isolate-node" ||
					e.Successor.Node != string(next) || *e.Successor.FromMS != float64(takeover.Microseconds())/1000 {
					t.Errorf("%s, seed %d: %s followed %s at %v, but: %s", system, seed, next, old, takeover, e.Text)
				}
			}
			if want := outdatedAnswers(o.Events, string(old), takeover); deposed != want || all != o.Verdict.StaleReads {
				t.Errorf("%s, seed %d: episodes have %d stale reads, %d by a deposed leader; want %d and %d", system, seed, all, deposed, o.Verdict.StaleReads, want)
			}
			found += deposed
		}
		if found == 0 {
			t.Errorf("no deposed leader of %s served a stale read", system)
		}
	}
}

// outdatedAnswers counts a controller's answers, from a time on, with a lower epoch than was known
// when it was asked.
func outdatedAnswers(events []histories.Event, controller string, from time.Duration) (n int) {
	newest, due := map[histories.Value]int64{}, map[histories.Process]int64{}
	for _, e := range events {
		switch epoch, _ := e.Version.Get(); {
		case e.Type == histories.Invoke:
			due[e.Process] = newest[e.Key]
		case e.Type == histories.OK && (e.F == "write" || e.Path == "leader"):
			newest[e.Key] = max(newest[e.Key], epoch)
			if e.F == "read" && e.Node == controller && e.Time > int64(from) && epoch < due[e.Process] {
				n++
			}
		}
	}
	return n
}

func TestEpisodesOfABrokerThatIsCutOff(t *testing.T) {
	for workload, want := range map[string]verdicts.EpisodeKind{Leadership: verdicts.EpisodeFormerLeader, Data: verdicts.EpisodeDeposedLeader} {
		trial := cutOffTrial("kraft", 1, "b2", func(*Cluster) {})
		trial.Workload = workload
		o, err := trial.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if e := o.Verdict.Episodes; len(e) == 0 || e[0].Node != "b2" || e[0].Kind != want {
			t.Errorf("%s: want %s on b2 first, got %+v", workload, want, e)
		}
	}
}
