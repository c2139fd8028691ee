// Package placetest is the suite that every place must pass.
package placetest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/experiment/run"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/nemesis"
)

// runTimeout is long enough for every schedule here. A run ends soon after its schedule.
const runTimeout = 5 * time.Minute

// Run tests a place with a correct system in it. settings describe an experiment without faults, whose
// clients write and read.
func Run(t *testing.T, in place.Deployment, settings plan.Settings) {
	s := suite{in, settings}
	t.Run("describes itself", s.describesItself)
	t.Run("starts with all abilities of its system", s.startsWithAllAbilities)
	t.Run("records a run with every fault that it claims", s.recordsARun)
	t.Run("restarts all nodes at once", func(t *testing.T) { RestartAllNodes(t, in) })
	t.Run("is usable after an interrupted run", s.isUsableAfterAnInterrupt)
}

type suite struct {
	place    place.Deployment
	settings plan.Settings
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s suite) describesItself(t *testing.T) {
	site := s.place.Describe()
	if site.System == nil || site.Kind == "" || site.Where == "" {
		t.Fatalf("the site is incomplete: %+v", site)
	}
	wrong := s.settings
	wrong.Load = 0
	if _, err := plan.Make(wrong, s.place); err == nil {
		t.Error("a run without time is planned")
	}
	dir := t.TempDir()
	must(t, s.place.Find(t.Context(), place.Needs{Dir: dir}))
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		t.Errorf("Find has created %s", files[0].Name())
	}
}

func (s suite) startsWithAllAbilities(t *testing.T) {
	c, err := s.place.Start(t.Context(), place.Needs{Dir: t.TempDir()})
	must(t, err)
	if c.Simulate != nil {
		return
	}
	defer func() { must(t, errors.Join(c.Close(), c.Close())) }()
	if guessed := s.place.Describe().Guessed; guessed != (c.Shape != nil) {
		t.Errorf("the shape was guessed: %v, but the one that was found is %v", guessed, c.Shape)
	}
	if len(c.Nodes()) == 0 {
		t.Error("there are no nodes")
	}
	must(t, c.Died())
	has := reflect.ValueOf(c.Can)
	for field, ability := range reflect.ValueOf(c.Running.Abilities()).Fields() {
		if !ability.IsNil() && has.FieldByIndex(field.Index).IsNil() {
			t.Errorf("the system's ability %s is lost", field.Name)
		}
	}
}

// RestartAllNodes kills all nodes of a place that can do so, and expects them to serve after one restart. They may
// exit at their first attempt. It returns the warnings of the place.
func RestartAllNodes(t *testing.T, in place.Deployment) (warnings []string) {
	faults, err := nemesis.Parse("kill-all", nemesis.Settings{})
	must(t, err)
	if site := in.Describe(); site.Kind == systems.Simulator || faults[0].Available(site.Shape) != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	defer cancel()
	c, err := in.Start(ctx, place.Needs{Dir: t.TempDir(), Faults: faults, Confirmed: true})
	must(t, err)
	defer func() { must(t, c.Close()) }()
	kill := func(node string) error { return c.Kill(ctx, node) }
	must(t, errors.Join(background.Map(c.Nodes(), kill)...))
	must(t, nemesis.RestartNodes(ctx, c.ClusterWithAbilities, c.Nodes()))
	must(t, c.Died())
	if c.Warnings == nil {
		return nil
	}
	return c.Warnings()
}

// claimedFaults returns one fault of each kind that the place's shape allows.
func (s suite) claimedFaults(t *testing.T) (names []string) {
	for _, name := range []string{"isolate-follower", "pause-follower", "kill-follower"} {
		faults, err := nemesis.Parse(name, nemesis.Settings{})
		must(t, err)
		if faults[0].Available(s.place.Describe().Shape) == nil {
			names = append(names, name)
		}
	}
	return names
}

// recordRun does a run in which some faults follow each other.
func (s suite) recordRun(ctx context.Context, t *testing.T, faults []string, length time.Duration, watch run.Watch) run.Result {
	t.Helper()
	settings := s.settings
	switch {
	case s.place.Describe().Kind == systems.Simulator: // which plays no schedule
		settings.Faults = strings.Join(faults, ",")
		settings.SimulateFaults = true
		settings.Load = runTimeout
	case len(faults) > 0:
		var lines strings.Builder
		for i, name := range faults {
			at := 100*time.Millisecond + time.Duration(2*i)*length
			fmt.Fprintf(&lines, "at %v await write\nat %v for %v %s\n", at, at+time.Millisecond, length, name)
		}
		settings.Schedule = filepath.Join(t.TempDir(), "schedule.txt")
		must(t, os.WriteFile(settings.Schedule, []byte(lines.String()), 0o600))
		settings.Load = runTimeout
		settings.UntilPlayed = true
	}
	p, err := plan.Make(settings, s.place)
	must(t, err)
	info := func(p *plan.Plan) runs.Info {
		return runs.Info{Name: "suite", Deployment: string(p.Site.Kind), Model: p.Work.Offer.Model, Versions: map[string]string{}}
	}
	r, err := run.Record(ctx, run.Job{Plan: p, Place: s.place, Confirmed: true, Store: runtest.Store(t), Watch: watch, Info: info})
	must(t, err)
	return r
}

func (s suite) recordsARun(t *testing.T) {
	faults := s.claimedFaults(t)
	s.expectFinished(t, s.recordRun(t.Context(), t, faults, 200*time.Millisecond, run.Watch{}), faults)
}

// expectFinished expects a whole history with some faults, in which the last read of each node succeeded.
func (s suite) expectFinished(t *testing.T, r run.Result, faults []string) {
	t.Helper()
	h, err := r.Run.History()
	must(t, err)
	if !h.Whole || r.Run.Info.Outcome != runs.Finished {
		t.Fatalf("the run is %s, and its history is whole: %v", r.Run.Info.Outcome, h.Whole)
	}
	for _, name := range faults {
		if !slices.ContainsFunc(h.FaultSpans(), func(f histories.FaultSpan) bool { return f.Name == name && !f.Failed }) {
			t.Errorf("%s was not injected: %+v", name, h.FaultSpans())
		}
	}
	last := map[string]histories.Operation{}
	for _, op := range h.Operations {
		last[h.Nodes[op.Node]] = op
	}
	if len(last) == 0 {
		t.Error("no client did anything")
	}
	for node, op := range last {
		if op.Outcome != histories.Happened && s.place.Describe().Kind != systems.Simulator {
			t.Errorf("%s has not recovered: its last operation is %+v", node, op)
		}
	}
	if left, _ := filepath.Glob(r.Run.Path(load.LeftoverFile)); left != nil {
		t.Error("the run's data is left in the cluster")
	}
}

// isUsableAfterAnInterrupt ends a run while a fault is in force. The next run needs all nodes.
func (s suite) isUsableAfterAnInterrupt(t *testing.T) {
	faults := s.claimedFaults(t)
	if len(faults) == 0 || s.place.Describe().Kind == systems.Simulator {
		return // no fault here can outlive a run
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	r := s.recordRun(ctx, t, faults[:1], time.Minute, run.Watch{Fault: func(what string) {
		if what != "" {
			interrupt()
		}
	}})
	if r.Run.Info.Outcome != runs.Interrupted {
		t.Errorf("the run is %s", r.Run.Info.Outcome)
	}
	s.expectFinished(t, s.recordRun(t.Context(), t, nil, 0, run.Watch{}), nil)
}
