package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/runs"
)

// parsed returns the command of a line, after the checks that precede its work.
func parsed(t *testing.T, line string) (*cobra.Command, error) {
	t.Helper()
	words := strings.Fields(line)
	c, flags, err := rootcmd.New(words).Find(words)
	if err == nil {
		err = c.ParseFlags(flags)
	}
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	var said strings.Builder
	c.SetErr(&said)
	err = c.Root().PersistentPreRunE(c, nil)
	if said.Len() > 0 {
		t.Errorf("%s: %s", line, &said)
	}
	return c, err
}

func TestFormerNamesSetTheSameFlag(t *testing.T) {
	t.Parallel()
	for _, x := range []struct{ command, old, current, other string }{
		{"run zookeeper", "--servers 5", "--size 5", "--size 3"},
		{"run etcd", "--members 5", "--size 5", "--size 3"},
		{"run nats", "--servers 1", "--size 1", "--size 3"},
		{"run redis", "--replicas 3", "--size 4", "--size 3"},
		{"hunt postgres", "--standbys 2", "--size 3", "--size 2"},
		{"run kafka-zk --on docker --zookeeper-image z", "--brokers 4", "--size 4", "--size 3"},
		{"run push", "--brokers 4", "--size 4", "--size 3"},
		{"lab explore push", "--brokers 4", "--size 4", "--size 3"},
		{"run zookeeper --on docker", "--zookeeper-image a", "--image a", "--image b"},
		{"run etcd --on docker", "--etcd-image a", "--image a", "--image b"},
		{"run nats --on docker", "--nats-image a", "--image a", "--image b"},
		{"run redis --on docker", "--redis-image a", "--image a", "--image b"},
		{"hunt postgres --on docker", "--postgres-image a", "--image a", "--image b"},
		{"run kraft --on connect", "--nodes b1=a:1", "--addr b1=a:1", "--addr b1=a:2"},
		{"watch kafka", "--bootstrap a:1 --bootstrap-server b:1", "--addr a:1,b:1", "--addr a:1"},
		{"watch etcd", "--for 2m --for 60s", "--time 1m", "--time 2m"},
		{"hunt etcd", "--for 1h", "--time 1h", "--time 10m"},
		{"compare", "--load 1s", "--time 1s", "--time 2s"},
	} {
		name, old := strings.Fields(x.current)[0][2:], strings.Fields(x.old)[0][2:]
		var want string
		for _, flags := range []string{x.current, x.old, x.old + " " + x.current, x.current + " " + x.old} {
			c, err := parsed(t, x.command+" "+flags)
			f := c.Flag(name)
			if want == "" {
				want = f.Value.String()
			}
			if err != nil || !f.Changed || f.Value.String() != want {
				t.Errorf("%s %s: --%s is %s, want %s: %v", x.command, flags, name, f.Value, want, err)
			}
			if slices.Contains(cli.ListedFlags(c), c.Flag(old)) {
				t.Errorf("%s lists --%s", x.command, old)
			}
		}
		for _, flags := range []string{x.old + " " + x.other, x.other + " " + x.old} {
			if _, err := parsed(t, x.command+" "+flags); err == nil || !strings.Contains(err.Error(), "contradict") {
				t.Errorf("%s %s: %v", x.command, flags, err)
			}
		}
	}
}

func TestFormerNamesAreRefusedLikeTheCurrentOnes(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"run etcd --etcd-image a":                                    "--etcd-image works only with --on docker",
		"run etcd --on docker --etcd-image a --server-version 3.5.8": "--etcd-image and --server-version cannot",
		"run etcd --on docker --image a --server-version 3.5.8":      "--image and --server-version cannot",
		"run zookeeper --on docker --zookeeper 3.9.3":                "use --image instead",
		"watch etcd --once --for 1s":                                 "--for and --once cannot",
	} {
		if _, err := parsed(t, line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", line, err, want)
		}
	}
}

func TestStoredRunsKeepTheFormerNames(t *testing.T) {
	t.Parallel()
	store := runtest.Store(t)
	if out, code := stalemate(t, "", "run", "kraft", "--size", "4", "--time", "2s", "--store", store); code != exitHolds {
		t.Fatalf("exit code %d: %s", code, out)
	}
	run, err := runs.Open(store + "/latest")
	if err != nil || run.Info.Settings["brokers"] != "4" || run.Info.Settings["size"] != "" {
		t.Fatalf("%+v, %v", run, err)
	}
	x, err := experiment.Repeat(runs.Info{System: "redis", Deployment: "local", Settings: map[string]string{"replicas": "3"}})
	if err != nil || x.System.Shape(x.Place).Nodes != 4 {
		t.Errorf("a master with three replicas is repeated as %+v: %v", x.System, err)
	}
}

func TestCompletionOffersOnlyCurrentNames(t *testing.T) {
	t.Parallel()
	out, _ := stalemate(t, "", "__complete", "hunt", "etcd", "--")
	if !strings.Contains(out, "--size\t") || strings.Contains(out, "--members\t") || strings.Contains(out, "--for\t") {
		t.Error(out)
	}
	if out, _ := stalemate(t, "", "__complete", "run", "etcd", "--faults", ""); !strings.Contains(out, "kill-leader\n") {
		t.Error(out)
	}
}
