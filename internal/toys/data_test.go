package toys

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func dataTrial(t *testing.T, system, family string, seed uint64, on ...string) *Outcome {
	t.Helper()
	trial := Trial{
		Config:   Config{Settings: processes.Settings{System: system, Controllers: 3, Brokers: 5, Partitions: 12, On: on}, Seed: seed},
		Workload: Data, Warmup: 6 * time.Second, Load: 20 * time.Second, Settle: 12 * time.Second,
	}
	for _, f := range Families() {
		if f.Name == family {
			trial.Schedule = func(k *Cluster) []sim.Fault { return f.Schedule(k, trial.Warmup, trial.Warmup+trial.Load) }
		}
	}
	o, err := trial.Run(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	return o
}

// TestDeposedLeadersServeStaleData looks for reads that a deposed leader answers while it
// is cut off. The values are old, but in order.
func TestDeposedLeadersServeStaleData(t *testing.T) {
	for _, system := range processes.Systems() {
		t.Run(system, func(t *testing.T) {
			for seed := uint64(1); seed <= 40; seed++ {
				v := dataTrial(t, system, "cut-off-leader", seed).Verdict
				if v.StaleReads == 0 {
					continue
				}
				t.Logf("seed %d: %d of %d reads, by at most %.0f ms", seed, v.StaleReads, v.Reads, v.StalenessMS.Max)
				if v.Class != verdicts.ClassOrderedLag || v.Kept != verdicts.Holds {
					t.Errorf("seed %d is %s and its promise %s; expected ordered lag, as promised", seed, v.Class, v.Kept)
				}
				for _, a := range v.Anomalies {
					if !strings.HasPrefix(a.Cause, CauseDeposed) {
						t.Errorf("the cause of %s is %q; expected %q", a.Kind, a.Cause, CauseDeposed)
					}
				}
				return
			}
			t.Error("40 seeds, and no read was stale")
		})
	}
}

// TestSelfFencingStopsDeposedLeaders runs storms with self-fencing and data-flush.
// Without data-flush, crashes lose acknowledged records.
func TestSelfFencingStopsDeposedLeaders(t *testing.T) {
	reads := 0
	for _, family := range []string{"cut-off-leader", "storm"} {
		for seed := uint64(1); seed <= 6; seed++ {
			v := dataTrial(t, "kraft", family, seed, "self-fencing", "data-flush").Verdict
			reads += v.Reads
			// A storm may leave a partition without a leader to the end, and its last writes are then not read.
			lacksOnlyFinalRead := v.Warns(verdicts.CodeNoFinalAnswer) && v.StaleReads == 0 && len(v.AnomalyCounts) == 0
			if v.Class != verdicts.ClassLinearizable && !lacksOnlyFinalRead {
				t.Errorf("%s, seed %d is %s: %s", family, seed, v.Class, v.Reason)
			}
		}
	}
	if reads < 10000 {
		t.Errorf("%d reads: too few to mean anything", reads)
	}
}
