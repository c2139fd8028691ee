package experiment

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// fakeExperiment is a short one on a fake.
func fakeExperiment(t *testing.T, f *fake) Experiment {
	x := New(f)
	x.Store = filepath.Join(runtest.Store(t), "store")
	return x
}

func TestAnExperimentLeavesARunThatSaysAllAboutIt(t *testing.T) {
	x := fakeExperiment(t, &fake{latency: time.Millisecond})
	x.Faults, x.Rate = "kill-node", 2000
	r, err := Run(t.Context(), x, Watch{})
	must(t, err)
	i := r.Run.Info
	if r.Verdict.Answer() != verdicts.Holds || r.Verdict.Class != verdicts.ClassLinearizable || len(r.Verdict.Warnings()) > 0 {
		t.Errorf("%s, %s, warnings %q", r.Verdict.Class, r.Verdict.Answer(), r.Verdict.Warnings())
	}
	if i.System != "fake" || i.Deployment != "local" || i.Outcome != runs.Finished || i.Versions["fake"] != "1" ||
		i.Settings["faults"] != "kill-node" || i.Settings["fault-for"] != "50ms" || i.Promises["get"] != "linearizable" {
		t.Errorf("run.json: %+v", i)
	}
	h, err := r.Run.History()
	must(t, err)
	var faults []string
	for _, f := range h.Faults {
		if f.Process == histories.Nemesis {
			faults = append(faults, f.F)
		}
	}
	const once = "start-kill-node start-kill-node stop-kill-node stop-kill-node "
	if got := strings.Join(faults, " "); got != once+once+once+"final-reads" && got != once+once+"final-reads" {
		t.Errorf("faults: %s", got)
	}
}

// A run that did not go as it should is no pass, neither at once nor when its folder is
// checked again.
func TestRunsThatAreNoPass(t *testing.T) {
	needs.Declare(t, needs.Servers)
	died := errors.New("n1 ended by itself")
	tests := []struct {
		rule   string
		fake   *fake
		silent bool // n3, from settling on
		failed error
		answer verdicts.Answer // of the folder
		why    string
	}{
		{"a node ended by itself", &fake{dies: died}, false, died, verdicts.Undecided, "the run failed: n1 ended by itself"},
		{"a node fell silent", &fake{}, true, nil, verdicts.Undecided, "the system had not settled before the final reads"},
		{"a broken promise stays one", &fake{stale: true}, true, nil, verdicts.Violated, "the system had not settled"},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			x := fakeExperiment(t, test.fake)
			r, err := Run(t.Context(), x, Watch{Say: func(text string) {
				if strings.HasPrefix(text, "waiting until all nodes agree") {
					test.fake.silent.Store(test.silent)
				}
			}})
			if !errors.Is(err, test.failed) || (r.Verdict == nil) != (test.failed != nil) {
				t.Fatalf("verdict %v, error %v", r.Verdict, err)
			}
			again, err := Judge(t.Context(), r.Run, checker.Options{})
			must(t, err)
			for _, v := range []*verdicts.Verdict{r.Verdict, again} {
				if v == nil {
					continue
				}
				text, err := json.Marshal(v)
				must(t, err)
				var stored struct{ Holds verdicts.Answer }
				must(t, json.Unmarshal(text, &stored))
				if v.Answer() != test.answer || stored.Holds != test.answer {
					t.Errorf("answer %s, and %s in JSON, want %s", v.Answer(), stored.Holds, test.answer)
				}
				if v.Levels[verdicts.OrderedLag] == verdicts.Undecided {
					t.Errorf("the doubt erased what was seen: %v", v.Levels)
				}
				if !strings.Contains(strings.Join(v.Warnings(), "\n"), test.why) {
					t.Errorf("warnings %q", v.Warnings())
				}
			}
		})
	}
}

func TestWhatWasAskedForAndDidNotHappenIsSaid(t *testing.T) {
	needs.Declare(t, needs.Servers)
	tests := []struct {
		rule   string
		fake   *fake
		change func(*Experiment)
		want   string
		answer verdicts.Answer
	}{
		{"a rate", &fake{latency: 20 * time.Millisecond}, func(x *Experiment) { x.Rate, x.Load = 5000, 2500*time.Millisecond }, "the rate of 5000 operations per second was not reached", verdicts.Holds},
		{"writes", &fake{noCAS: true}, func(*Experiment) {}, "were not sent", verdicts.Holds},
		{"a kind of fault", &fake{}, func(x *Experiment) { x.Faults, x.Load = "kill-node,pause,kill-leader", 120*time.Millisecond }, "was never injected", verdicts.Undecided},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			x := fakeExperiment(t, test.fake)
			test.change(&x)
			r, err := Run(t.Context(), x, Watch{})
			must(t, err)
			again, err := Judge(t.Context(), r.Run, checker.Options{})
			must(t, err)
			for _, v := range []*verdicts.Verdict{r.Verdict, again} {
				if !strings.Contains(strings.Join(v.Warnings(), "\n"), test.want) || v.Answer() != test.answer {
					t.Errorf("%s, warnings %q", v.Answer(), v.Warnings())
				}
			}
		})
	}
}

func TestExperimentsThatAreRefusedBeforeAnythingStarts(t *testing.T) {
	tests := []struct {
		rule   string
		change func(*Experiment)
		want   string
	}{
		{"a fault that the place cannot have", func(x *Experiment) { x.Faults = "halves" }, "--faults halves --on local: links cannot be cut in this deployment"},
		{"a fault that is none", func(x *Experiment) { x.Faults = "flood" }, `"flood"`},
		{"a place that the system does not know", func(x *Experiment) { x.Place = systems.Connected }, "--on connect"},
		{"a workload that it does not have", func(x *Experiment) { x.Workload = "data" }, "expected register"},
		{"no time", func(x *Experiment) { x.Load = 0 }, "--time"},
		{"no clients", func(x *Experiment) { x.Clients = 0 }, "clients"},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			f := &fake{}
			x := fakeExperiment(t, f)
			test.change(&x)
			_, err := Run(t.Context(), x, Watch{})
			var refused *RefusedError
			if !errors.As(err, &refused) || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v", err)
			}
			if _, err := os.Stat(x.Store); err == nil || f.started.Load() > 0 {
				t.Error("something was begun all the same")
			}
		})
	}
}

func TestTheTimeForARestartIsASetting(t *testing.T) {
	x := fakeExperiment(t, &fake{hangs: true})
	x.Faults = "kill-node"
	x.RestartWithin = 10 * time.Millisecond
	r, err := Run(t.Context(), x, Watch{})
	must(t, err)
	down := r.Verdict.Tested.NotRestarted
	if len(down) != 1 || !strings.Contains(down[0].Why, "--restart-within") || r.Verdict.Answer() != verdicts.Undecided {
		t.Errorf("%s, with %+v", r.Verdict.Answer(), down)
	}
	if got := r.Run.Info.Settings["restart-within"]; got != "10ms" {
		t.Errorf("run.json has %q", got)
	}
}
