package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func runCommand(t *testing.T, args ...string) error {
	t.Helper()
	c := runcmd.NewRun(experiment.Systems())
	c.SilenceUsage, c.SilenceErrors = true, true
	c.SetOut(t.Output())
	c.SetErr(t.Output())
	c.SetArgs(args)
	return c.ExecuteContext(t.Context())
}

// launchKraft starts the nodes of a cluster, which answer Kafka's clients until the test ends.
func launchKraft(t *testing.T) *processes.Cluster {
	t.Helper()
	return launchKraftWithSessionTimeout(t, 2*time.Second)
}

func launchKraftWithSessionTimeout(t *testing.T, timeout time.Duration) *processes.Cluster {
	t.Helper()
	needs.Declare(t, needs.Servers)
	cluster, err := processes.Launch(t.Context(), processes.Options{
		Settings: processes.Settings{System: "kraft", Controllers: 3, Brokers: 3, Partitions: 4, SessionTimeout: timeout},
		Dir:      t.TempDir(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close() })
	return cluster
}

func TestClientsVisitAClusterThatRunsAlready(t *testing.T) {
	t.Parallel()
	cluster := launchKraft(t)
	var nodes []string
	for _, name := range cluster.Nodes() {
		nodes = append(nodes, name+"="+cluster.ClientAddr(name))
	}
	store := runtest.Store(t)
	err := runCommand(t, "kraft", "--on=connect", "--addr", strings.Join(nodes, ","), "--store", store,
		"--partitions=4", "--clients=9", "--time=2s", "--settle=1m")
	if err != nil {
		t.Fatal(err)
	}
	run, err := runs.Open(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	v, err := checkRun(t.Context(), run, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const finalReads = 3 * 4 // of each broker and partition; how many others there are depends on the machine
	if run.Info.Outcome != runs.Finished || run.Info.Deployment != "connect" || v.Answer() != verdicts.Holds || v.Reads <= finalReads {
		t.Errorf("%+v: %s, promise %s, %d reads", run.Info, v.Class, v.Answer(), v.Reads)
	}
	if !strings.Contains(fmt.Sprint(v.Warnings()), "what the system committed is not known") {
		t.Errorf("it is not said what cannot be judged: %q", v.Warnings())
	}
	if err := cluster.Died(); err != nil { // it continues
		t.Error(err)
	}
}

func TestConnectionsThatAreRefused(t *testing.T) {
	t.Parallel()
	tests := []struct {
		rule string
		args []string
		code int
		want string
	}{
		{"no nodes", nil, exitUsage, "expected a name and an address"},
		{"a name that is none", []string{"--addr=broker1=localhost:1"}, exitUsage, `"broker1=localhost:1"`},
		{"no port", []string{"--addr=b1=localhost"}, exitUsage, `"b1=localhost"`},
		{"a node twice", []string{"--addr=b1=localhost:1,b1=localhost:2"}, exitUsage, "b1 is named twice"},
		{"no controller", []string{"--addr=b1=localhost:1"}, exitFailed, "one controller"},
		{"faults", []string{"--addr=c1=localhost:1,b1=localhost:1", "--faults=kill"}, exitUsage, "--faults works only with --on sim or --on local or --on docker, not with --on connect"},
		{"nobody there", []string{"--addr=c1=127.0.0.1:1,b1=127.0.0.1:1"}, exitFailed, "node b1: "},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			store := filepath.Join(runtest.Store(t), "store")
			out, code := stalemate(t, "", append([]string{"run", "kraft", "--on=connect", "--store", store}, test.args...)...)
			if code != test.code || !strings.Contains(out, test.want) {
				t.Errorf("exit code %d: %s", code, out)
			}
			if found, _ := filepath.Glob(store); len(found) > 0 {
				t.Error("a run was begun all the same")
			}
		})
	}
}
