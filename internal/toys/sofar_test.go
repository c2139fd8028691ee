package toys

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// TestViolationsSoFarStayViolations checks what clients had seen at several moments of a
// run, as --stop-on-violation does. What it finds must also be in the verdict of the whole
// run.
func TestViolationsSoFarStayViolations(t *testing.T) {
	needs.Declare(t, needs.Slow)
	seeds := uint64(scale.Count(t, 4))
	found, violated := 0, 0
	for _, system := range []string{"push", "kraft"} {
		for _, f := range Families() {
			for seed := range seeds {
				trial := quick(system, seed)
				trial.Off = f.OffIn(system)
				k, err := New(trial.Config)
				if err != nil {
					t.Fatal(err)
				}
				heal := trial.Warmup + trial.Load
				if _, err := trial.addClients(k, heal); err != nil {
					t.Fatal(err)
				}
				if err := k.Schedule(f.Schedule(k, trial.Warmup, heal), heal); err != nil {
					t.Fatal(err)
				}
				k.Run(heal)
				saw := k.History()
				truth, err := k.Truth()
				if err != nil {
					t.Fatal(err)
				}
				for _, promise := range []verdicts.Level{verdicts.OrderedLag, verdicts.Linearizable} {
					o := checker.Options{Model: checker.Leadership, Promise: promise}
					whole, err := judge(t.Context(), leadership.Merge(saw, truth), o)
					if err != nil {
						t.Fatal(err)
					}
					if whole.Kept == verdicts.Violated {
						violated++
					}
					for end := len(saw) / 6; end < len(saw); end += len(saw) / 6 {
						part, err := judge(t.Context(), leadership.SoFar(saw[:end]), o)
						if err != nil {
							t.Fatal(err)
						}
						for path, v := range part.Paths {
							if v.Kept == verdicts.Violated && whole.Paths[path].Kept != verdicts.Violated {
								t.Errorf("%s, %s, seed %d, %s: after %d of %d events %s is violated, and not in the end: %v", system, f.Name, seed, promise, end, len(saw), path, v.Anomalies)
							}
						}
						if part.Kept == verdicts.Violated {
							found++
							if whole.Kept != verdicts.Violated {
								t.Errorf("%s, %s, seed %d: after %d of %d events %s is violated, and not in the end: %v", system, f.Name, seed, end, len(saw), promise, part.Anomalies)
							}
						}
					}
				}
			}
		}
	}
	t.Logf("%d parts and %d whole runs had violations", found, violated)
	if found == 0 {
		t.Error("no run had a violation")
	}
}
