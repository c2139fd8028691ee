package policy

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// What a run showed meets the policy that is made from it, whatever its paths are called.
func TestAFirstPolicyIsMetByItsRun(t *testing.T) {
	broken := verdicttest.OfReads(verdicts.PathResult{
		Promise: verdicts.Linearizable, Kept: verdicts.Violated,
		StrongestHeld: []verdicts.Level{verdicts.OrderedLag},
		Levels:        map[verdicts.Level]verdicts.Answer{verdicts.Linearizable: verdicts.Violated, verdicts.OrderedLag: verdicts.Holds},
	})
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{Kept: verdicts.Violated}, Paths: map[string]*verdicts.PathResult{},
	})
	for _, name := range []string{"get", "*", "a: b", "yes", "7", "ü\"\n#", "-"} {
		v.Paths[name] = &broken.PathResult
	}
	p, err := Parse(File, []byte(FirstWithHistory(v, nil, "on")))
	if err != nil {
		t.Fatal(err)
	}
	for name := range v.Paths {
		if got := p.Require["on"][name].Level; got != verdicts.OrderedLag {
			t.Errorf("%q has to be %q, want what held", name, got)
		}
	}
	if r := p.Judge(v, "on", time.Now()); r.Answer != verdicts.Holds {
		t.Errorf("%+v", r)
	}
}

func TestAFirstPolicyRequiresOnlyWhatItsRunCouldHaveBroken(t *testing.T) {
	const goesBack = "0: a write 1 version=1; 0: a write 2 version=2; 1: b read 2 version=2; 2: b read 1 version=1"
	for story, want := range map[string]verdicts.Level{
		goesBack:                             verdicts.None,
		goesBack + "; 2: b read 2 version=2": verdicts.MonotonicReads,
		goesBack + "; 0: a read 2 version=2": verdicts.ReadYourWrites,
	} {
		h := script.History(t, story)
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		p, err := Parse(File, []byte(FirstWithHistory(v, h, "store")))
		if err != nil {
			t.Fatal(err)
		}
		if got := p.Require["store"][Every].Level; got != want {
			t.Errorf("%s: got %s, want %s", story, got, want)
		}
	}
}
