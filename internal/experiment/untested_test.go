package experiment

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTroubleThatNeverHappensIsUndecided(t *testing.T) {
	x := New(toys.NewKraft())
	x.Store, x.Trouble, x.Seed, x.Load, x.Engine = runtest.Store(t), "cut-off-leader", 7, 4*time.Second, verdicts.EnginePorcupine
	r, err := Run(t.Context(), x, Watch{})
	must(t, err)
	if v := r.Verdict; v.Answer() != verdicts.Undecided || !strings.Contains(v.Final.Reason, "no fault was injected") || v.Engine != x.Engine {
		t.Errorf("%s by %s: %s", v.Answer(), v.Engine, v.Reason)
	}
}

func TestTheDefaultTimeHasRoomForEachElection(t *testing.T) {
	for faults, want := range map[string]time.Duration{"none": 20, "pause-leader": 20, "pause-leader,isolate-leader": 28} {
		x := New(toys.NewPush())
		x.Place, x.Faults = systems.Processes, faults
		x.FitLoad()
		if x.Load != want*time.Second {
			t.Errorf("%s: got %v, want %d s", faults, x.Load, want)
		}
	}
}

func TestOnlyAFileWithFixedWritersIsToldToFollowTheLeader(t *testing.T) {
	for line, want := range map[string]bool{"writes: a": true, "writes: leader": false, "": false} {
		run := &runs.Run{Dir: t.TempDir()}
		must(t, os.Mkdir(run.Path(runs.NodesDir), 0o755))
		must(t, os.WriteFile(filepath.Join(run.Path(runs.NodesDir), "mine.yml"), []byte("processes: {a: x, b: x}\n"+line), 0o644))
		if got := hasFixedWriters(run); got != want {
			t.Errorf("%q: got %v", line, got)
		}
	}
}
