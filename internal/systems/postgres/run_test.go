package postgres_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/postgres"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// temporary is where temporary folders are made before a test sets another place.
var temporary = os.TempDir()

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// need skips a test of real servers where there are none.
func need(t *testing.T) {
	t.Helper()
	needs.Declare(t, needs.Servers)
	if _, err := postgres.Find(t.Context(), ""); err != nil {
		t.Skip(err)
	}
}

// run does an experiment on real servers, and sees to it that they leave nothing.
func run(t *testing.T, s *postgres.System, change func(*experiment.Experiment)) *verdicts.Verdict {
	t.Helper()
	store := runtest.Store(t)
	// The folder is the test's own, but other users have to reach it.
	temp, err := os.MkdirTemp(temporary, "postgres-test-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(temp)
	if err := os.Chmod(temp, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", temp)
	defer t.Setenv("TMPDIR", temporary) // for the next run of the same test
	x := experiment.New(s)
	x.Store, x.Seed, x.Load = store, 1, 4*time.Second
	x.Faults = "none"
	change(&x)
	r, err := experiment.Run(t.Context(), x, experiment.Watch{Say: func(text string) { t.Log(text) }})
	if err != nil {
		t.Fatal(err)
	}
	if left, _ := filepath.Glob(filepath.Join(temp, "*")); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
	return r.Verdict
}

// Nothing is broken here. On a busy machine few transactions run at once, and many a round shows
// no fork.
func TestAHealthyPrimaryAndItsStandbyContradictEachOther(t *testing.T) {
	needs.Declare(t, needs.Long)
	need(t)
	for round := 1; ; round++ {
		v := run(t, postgres.NewSystem(), func(x *experiment.Experiment) { x.Seed, x.Rate = int64(round), 4000 })
		if p := v.Paths[postgres.PathPrimary]; p == nil || p.Kept != verdicts.Holds || p.StaleReads > 0 {
			t.Fatalf("the primary by itself: %+v", p)
		}
		if p := v.Paths[postgres.PathStandby]; p == nil || p.Kept != verdicts.Holds {
			t.Fatalf("the standby by itself: %+v", p)
		}
		if v.Lost == nil || v.Lost.Writes > 0 || v.Lost.Acknowledged == 0 {
			t.Errorf("lost writes: %+v", v.Lost)
		}
		together := v.Paths[verdicts.Together]
		if together.Class == verdicts.ClassDivergent && together.AnomalyCounts["long-fork"]+together.AnomalyCounts[verdicts.KindFork] > 0 {
			return
		}
		if round == 10 {
			t.Fatalf("no fork in %d rounds: %s", round, together.Reason)
		}
	}
}

func TestAFailoverLosesWhatOnlyTheOldPrimaryHas(t *testing.T) {
	needs.Declare(t, needs.Long)
	need(t)
	failOver(t, systems.Processes, "failover-kill")
}

func TestContainedServersFailOver(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	failOver(t, systems.Containers, "failover-cut")
}

// The old primary acknowledges writes that nobody else ever has. That is told once, and the
// standbys are not blamed for it.
func failOver(t *testing.T, place systems.Place, fault string) {
	t.Helper()
	s := postgres.NewSystem()
	s.Commit, s.Servers = postgres.CommitLocal, 3
	var v *verdicts.Verdict
	for round := 1; ; round++ {
		v = run(t, s, func(x *experiment.Experiment) {
			x.Place, x.Workload, x.Load, x.Clients, x.Rate = place, "register", 5*time.Second, 2, 1000
			x.Faults, x.FaultFor, x.Healthy = fault, 1500*time.Millisecond, 500*time.Millisecond
		})
		// A machine that is too slow for the timeouts shows something else.
		unsettled := slices.ContainsFunc(v.Warnings(), func(w string) bool { return strings.Contains(w, "had not settled") })
		if !unsettled || round == 3 {
			break
		}
	}
	if v.Lost == nil || v.Lost.Writes == 0 || v.Answer() != verdicts.Violated {
		t.Errorf("lost writes: %+v; the promises %s", v.Lost, v.Answer())
	}
	if p := v.Paths[postgres.PathStandby]; p.Kept != verdicts.Holds {
		t.Errorf("the standbys: %s", p.Reason)
	}
	if p := v.Paths[postgres.PathAny]; p.Class != verdicts.ClassDivergent {
		t.Errorf("with the old primary: %s", p.Reason)
	}
}
