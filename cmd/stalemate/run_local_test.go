package main

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestToysRunAsProcesses(t *testing.T) {
	t.Parallel()
	for _, system := range processes.Systems() {
		t.Run(system, func(t *testing.T) {
			if system == "push" {
				needs.Declare(t, needs.Long)
				needZooKeeper(t)
			}
			needs.Declare(t, needs.Servers)
			runForReal(t, system, "local")
		})
	}
}

func TestToysRunInContainers(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	for _, system := range processes.Systems() {
		t.Run(system, func(t *testing.T) { runForReal(t, system, "docker") })
	}
	engine, err := docker.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	all, err := engine.Leftovers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range all {
		if !l.Alive { // one that is alive is somebody else's
			t.Errorf("left: %+v", l)
		}
	}
}

func runForReal(t *testing.T, system, on string) {
	store := runtest.Store(t)
	c := runcmd.NewRun(experiment.Systems())
	c.SilenceUsage, c.SilenceErrors = true, true
	c.SetArgs([]string{system, "--on=" + on, "--store", store, "--size=3", "--partitions=4", "--clients=9",
		"--faults=kill-leader", "--depose-within=1m", "--settle=1m", "--seed=3"})
	c.SetOut(io.Discard)
	c.SetErr(io.Discard)
	if err := c.ExecuteContext(t.Context()); err != nil {
		t.Error(err)
	}
	run, err := runs.Open(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	if run.Info.Outcome != runs.Finished || run.Info.Deployment != on || run.Info.Model != "leadership" {
		t.Errorf("run.json: %+v", run.Info)
	}
	// What the folder says by itself is what the run was judged by.
	v, err := checkRun(t.Context(), run, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if v.Answer() != verdicts.Holds || v.Reads == 0 {
		t.Errorf("%s, promise %s, %d reads", v.Class, v.Answer(), v.Reads)
	}
	h, err := run.History()
	if err != nil {
		t.Fatal(err)
	}
	var faults []string
	for _, f := range h.Faults {
		if f.Process == histories.Nemesis {
			faults = append(faults, f.F)
		}
	}
	if got := strings.Join(faults, " "); !strings.HasPrefix(got, "start-kill-leader ") || !strings.HasSuffix(got, " final-reads") {
		t.Errorf("faults: %s", got)
	}
	// The system's own writes are there: those by which it came up, before
	// anybody asked for any.
	own := 0
	for _, op := range h.Operations {
		if op.F == histories.Write && op.Call == 0 {
			own++
		}
	}
	if own < 4 {
		t.Errorf("%d writes from before the start, want one a partition", own)
	}
}

func TestLocalSettingsThatAreRefusedBeforeAnythingStarts(t *testing.T) {
	t.Parallel()
	tests := []struct {
		rule string
		args []string
		want string
	}{
		{"a place that is none", []string{"--on=moon"}, "expected sim, local, docker or connect"},
		{"a fault that is none", []string{"--on=local", "--faults=flood"}, `"flood"`},
		{"no room for a fault", []string{"--on=local", "--time=2s"}, "too short"},
		{"a guard that is none", []string{"--on=local", "--guards-off=luck"}, `"luck"`},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			store := filepath.Join(runtest.Store(t), "store")
			out, code := stalemate(t, "", append([]string{"run", "kraft", "--store", store}, test.args...)...)
			if code != exitUsage || !strings.Contains(out, test.want) {
				t.Errorf("exit code %d: %s", code, out)
			}
			if found, _ := filepath.Glob(store); len(found) > 0 {
				t.Error("a run was begun all the same")
			}
		})
	}
}
