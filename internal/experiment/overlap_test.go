package experiment

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func simulation(t *testing.T, system string) Experiment {
	x := New(Named(system))
	x.Store = t.TempDir()
	x.Clients = 4
	x.Load = 15 * time.Second
	return x
}

func mustRun(t *testing.T, x Experiment) Result {
	t.Helper()
	r, err := Run(t.Context(), x, Watch{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// push never gives up while it is cut off, and kraft does after a second.
func TestASimulatedFaultLastsUntilItsOverlapIsMeasured(t *testing.T) {
	const limit = 20 * time.Second // which is longer than the load
	for _, c := range []struct {
		system   string
		faultFor time.Duration
		exceeds  bool
	}{{"push", 0, true}, {"push", 8 * time.Second, false}, {"kraft", 0, false}} {
		t.Run(fmt.Sprint(c.system, " ", c.faultFor), func(t *testing.T) {
			x := simulation(t, c.system)
			x.Trouble = ""
			x.SimulateFaults = true
			x.Faults = "isolate-leader"
			x.Read = "leader"
			x.FaultFor = c.faultFor
			x.Required = &runs.Required{MaxOverlap: limit}
			r := mustRun(t, x)
			answer, why, _ := r.Verdict.JudgeLeaders(verdicts.AboutOverlap, limit)
			if (answer == verdicts.Violated) != c.exceeds || (c.system == "kraft" && answer != verdicts.Holds) {
				t.Errorf("%s: %s", answer, why)
			}
			if err := explainSimulated(t.Context(), r.Run, r.Verdict); err != nil {
				t.Errorf("the run cannot be repeated: %v", err)
			}
		})
	}
}

func TestARunThatDidNotHoldItsFaultsIsRepeatedAsItWas(t *testing.T) {
	x := simulation(t, "push")
	x.Trouble = ""
	x.SimulateFaults = true
	x.Faults = "isolate-leader"
	r := mustRun(t, x)
	r.Run.Info.Required = &runs.Required{MaxOverlap: 5 * time.Second} // as an earlier release stored it
	if err := explainSimulated(t.Context(), r.Run, r.Verdict); err != nil {
		t.Error(err)
	}
}

func TestAMissedMomentIsUndecidedAndNamesABetterSeed(t *testing.T) {
	x := New(Named("push"))
	x.Store = t.TempDir()
	x.Trouble = "failover-skew"
	missed := mustRun(t, x)
	advice := regexp.MustCompile(`try --seed (\d+)`).FindStringSubmatch(missed.Run.Info.Trouble.Text)
	if advice == nil || missed.Verdict.Answer() != verdicts.Undecided {
		t.Fatalf("%+v", missed.Run.Info.Trouble)
	}
	x.Seed, _ = strconv.ParseInt(advice[1], 10, 64)
	if hit := mustRun(t, x); !hit.Run.Info.Trouble.MomentCame || hit.Verdict.Warns(verdicts.CodeMomentMissed) {
		t.Errorf("seed %d: %+v", x.Seed, hit.Run.Info.Trouble)
	}
	hitting := x.Seed
	x.Seed = 1
	x.AdjustToGiven(func(setting string) bool { return setting == "trouble" })
	if chosen := mustRun(t, x).Run.Info; chosen.Seed != hitting || !chosen.Trouble.MomentCame {
		t.Errorf("without a seed, the run chose %d, want %d", chosen.Seed, hitting)
	}
}
