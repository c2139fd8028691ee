package toys

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
)

// rowsOf simulates a system under a family of faults with the seeds from 1 on, and sums up each read path.
func rowsOf(t *testing.T, system string, family Family, seeds int) map[string]*reports.CompareRow {
	const warmup, load = 6 * time.Second, 20 * time.Second
	rows := map[string]*reports.CompareRow{}
	for seed := uint64(1); seed <= uint64(seeds); seed++ {
		trial := Trial{
			Config: Config{Settings: processes.Settings{System: system, Controllers: 3, Brokers: 5, Partitions: 12}, Seed: seed},
			Warmup: warmup, Load: load, Settle: 12 * time.Second,
			Schedule: func(k *Cluster) []sim.Fault { return family.Schedule(k, warmup, warmup+load) },
		}
		trial.Off = family.OffIn(system)
		outcome, err := trial.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if outcome.Broken != nil {
			t.Errorf("seed %d broke an invariant: %v", seed, outcome.Broken)
		}
		for path, verdict := range outcome.Verdict.Paths {
			if rows[path] == nil {
				rows[path] = &reports.CompareRow{Promise: Promises(system)[path]}
			}
			rows[path].Add(seed, verdict)
		}
	}
	for path, row := range rows {
		if row.Undecided > 0 || row.Runs != seeds || row.Reads == 0 {
			t.Errorf("over %s, %d of %d runs are undecided, with %d reads", path, row.Undecided, row.Runs, row.Reads)
		}
	}
	return rows
}

func TestTheLogKeepsItsPromisesUnderEveryTrouble(t *testing.T) {
	seeds := 1
	if scale.Full(t) {
		seeds = 4
	}
	for _, family := range Families() {
		t.Run(family.Name, func(t *testing.T) {
			t.Parallel()
			rows := rowsOf(t, "kraft", family, seeds)
			for path, row := range rows {
				if row.Broken > 0 || row.Divergent > 0 {
					t.Errorf("over %s, %d of %d runs broke the promise, and %d are divergent", path, row.Broken, row.Runs, row.Divergent)
				}
			}
			if quorum := rows["quorum"]; quorum.Linearizable != seeds {
				t.Errorf("%d of %d runs have linearizable quorum reads", quorum.Linearizable, seeds)
			}
			if family.Name == "cut-off-leader" && rows["leader"].StaleReads == 0 {
				t.Error("the leader that was cut off has served no stale read")
			}
		})
	}
}

// With pushes, brokers contradict each other if a guard is off or a push is overtaken.
func TestPushesMakeBrokersDiverge(t *testing.T) {
	seeds := 1
	diverging := []string{"reordered-push"} // with every seed
	if scale.Full(t) {
		seeds = 4
		diverging = append(diverging, "storm", "write-then-crash", "lost-push", "zombie-controller")
	}
	for _, family := range Families() {
		t.Run(family.Name, func(t *testing.T) {
			t.Parallel()
			rows := rowsOf(t, "push", family, seeds)
			if slices.Contains(diverging, family.Name) && rows["broker"].Divergent == 0 {
				t.Error("no run is divergent")
			}
		})
	}
}
