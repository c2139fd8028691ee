package experiment

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// experimentOfCommand returns the experiment of "stalemate run" with settings such as "time=10s".
func experimentOfCommand(t *testing.T, system, settings string) Experiment {
	t.Helper()
	x := New(Named(system))
	given := map[string]string{}
	for setting := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(setting, "=")
		given[name] = value
	}
	for _, s := range x.Settings() {
		if value, isGiven := given[s.Name]; isGiven {
			must(t, s.Set(value))
		}
	}
	x.AdjustToGiven(func(name string) bool { return given[name] != "" })
	return x
}

func TestARunWithoutATimeChoosesItsLength(t *testing.T) {
	for _, c := range []struct {
		system, settings string
		repeats          runs.Repeats
		stops            bool
	}{
		{"zookeeper", "", runs.RepeatsUpToLimit, true},
		{"zookeeper", "time=30s", runs.RepeatsWithoutTime, false},
		{"zookeeper", "time=30s stop-on-violation=true", runs.RepeatsWithoutTime, true},
		{"zookeeper", "stop-on-violation=false", runs.RepeatsUpToLimit, false},
		{"zookeeper", "fault-for=5s", "", true},
		{"zookeeper", "faults=none", "", true},
		{"kafka-zk", "trouble=lost-push", "", false},
	} {
		p, _, err := experimentOfCommand(t, c.system, c.settings+" on=docker").plan()
		must(t, err)
		if p.Repeats() != c.repeats || p.StopsAtViolation() != c.stops {
			t.Errorf("%s %s: repeats %q, stops: %v", c.system, c.settings, p.Repeats(), p.StopsAtViolation())
		}
	}
}

// With seed 23, the old controller is asked only for partitions that its successor has not changed.
func TestCutOffLeaderNeedsAReadThatCouldBeStale(t *testing.T) {
	x := experimentOfCommand(t, "kraft", "trouble=cut-off-leader seed=23")
	missed, err := Simulate(t.Context(), x)
	must(t, err)
	if v := missed.Verdict; v.Final.Answer != verdicts.Undecided || !v.Warns(verdicts.CodeMomentMissed) {
		t.Errorf("got %s, with the warnings %q", v.Final.Answer, v.Warnings())
	}
	x.isSeedOpen = true
	hit, err := Simulate(t.Context(), x)
	must(t, err)
	if v := hit.Verdict; v.Final.Answer != verdicts.Holds || v.WhyUntested() != "" {
		t.Errorf("the search from that seed gave %s, with the warnings %q", v.Final.Answer, v.Warnings())
	}
}
