package toys

import (
	"context"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func quick(system string, seed uint64) Trial {
	return Trial{
		Config: Config{Settings: processes.Settings{System: system, Controllers: 3, Brokers: 5, Partitions: 12}, Seed: seed},
		Warmup: 6 * time.Second, Load: 10 * time.Second, Settle: 8 * time.Second,
	}
}

// TestPromisesHoldWithoutFaults checks that both systems keep their promises without faults.
func TestPromisesHoldWithoutFaults(t *testing.T) {
	for _, system := range processes.Systems() {
		t.Run(system, func(t *testing.T) {
			for seed := range uint64(3) {
				o, err := quick(system, seed).Run(context.Background())
				if err != nil {
					t.Fatal(err)
				}
				for path, v := range o.Verdict.Paths {
					t.Logf("%s: %s, %d reads, %d stale, max %v ms, %v %s", path, v.Class, v.Reads, v.StaleReads, v.StalenessMS.Max, v.AnomalyCounts, v.Reason)
					if v.Class == verdicts.ClassDivergent || v.Class == verdicts.ClassUndecided {
						t.Errorf("seed %d: path %s is %s: %s %v", seed, path, v.Class, v.Reason, v.Anomalies)
					}
					if v.Reads < 200 {
						t.Errorf("seed %d: only %d reads over path %s", seed, v.Reads, path)
					}
				}
			}
		})
	}
}
