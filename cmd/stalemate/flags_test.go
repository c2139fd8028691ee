package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
)

// What would be done without the flag, or not at all, is bad usage: a pipeline takes
// 0 for a check that held.
func TestCommandLinesThatWouldDoSomethingElseAreRefused(t *testing.T) {
	t.Parallel()
	run := recorded(t, allHeld).Dir
	for line, want := range map[string]string{
		"":                            `expected a command after "stalemate"`,
		"chek x":                      "did you mean check?",
		"run":                         `expected a system or an experiment file after "stalemate run"`,
		"run kafka":                   "needs --addr host:port,…, --compose, --containers, --pods or --ssh; kafka-kraft and kafka-zk start their own",
		"run zookeper --time 1s":      "did you mean zookeeper?",
		"run consul":                  `no system "consul"; see stalemate run --help`,
		"help runn":                   "did you mean run?",
		"help run kafk":               "did you mean kafka?",
		"completion basch":            "did you mean bash?",
		"run etcd --faulst kill":      "no flag --faulst; did you mean --faults?",
		"run etcd --time soon":        "--time soon: expected a duration such as 30s or 5m",
		"run etcd --seed x":           "--seed x: expected an integer",
		"run etcd --on moon":          "--on moon: expected local, docker or connect",
		"run etcd now":                `expected no arguments, found "now"`,
		"watch etcd --once --time 9s": "--once and --time cannot be used together",
		"policy check":                "stalemate.yaml: no such file or directory; create it",
		"convert x --to text":         "--to text: expected jsonl, edn or json",
		"run push --workload log":     "--workload log works only with --on local or docker, not with --on sim",
		"run kraft --addr b1=x:1":     "--addr works only with --on connect, not with --on sim",
		"run push --on local --zookeeper-image x":                         "--zookeeper-image works only with --on docker, not with --on local",
		"run push --on connect --addr b1=x:1 --faults kill":               "--faults works only with --on sim or --on local or --on docker, not with --on connect\n",
		"run push --on connect --addr b1=x:1,c1=x:2 --workload data":      "--workload data works only with --on sim, not with --on connect",
		"run zookeeper --addr a:1":                                        "--addr works only with --on connect, not with --on local",
		"run zookeeper --on connect --addr a:1 --faults kill":             "--faults works only with --on local or --on docker",
		"run etcd --faults none --fault-for 3s":                           "--fault-for works only with --faults, not with --faults none",
		"run kafka-kraft --image x":                                       "--image works only with --on docker, not with --on local",
		"run kafka-zk --zookeeper-image x":                                "--zookeeper-image works only with --on docker, not with --on local",
		"run kafka-kraft --on docker --kafka-home x":                      "--kafka-home works only with --on local, not with --on docker; use --image instead",
		"check --log x " + run:                                            "--log applies to a history in a file",
		"check --keyed " + run:                                            "--keyed applies to a history in a file",
		"check --max-outage 0s " + run:                                    "--max-outage 0s: expected a duration",
		"compare --faults kill":                                           "--faults works only with --on local or --on docker, not with --on sim; use --trouble instead",
		"run push --fault-for 3s":                                         "--fault-for works only with --faults",
		"run push --on local --trouble lost-push --fault-for 3s":          "--fault-for has no effect, because a trouble has its own faults",
		"explore push":                                                    "stalemate lab explore push",
		"report --keyed " + run:                                           "--keyed applies only to a history in a file",
		"report --history-format jsonl " + run:                            "--history-format applies only to a history in a file",
		"check --format kafka-logs --model register testdata/check/x.log": "--model applies only to histories",
	} {
		if out, code := stalemate(t, "", strings.Fields(line)...); code != exitUsage || !strings.Contains(out, want) {
			t.Errorf("stalemate %s: exit code %d, want %d and %q in\n%s", line, code, exitUsage, want, out)
		}
	}
}

// Whatever a flag goes with has to be there to be asked for.
func TestFlagsGoWithFlagsThatThereAre(t *testing.T) {
	t.Parallel()
	found := 0
	walk(newRoot(), func(c *cobra.Command) {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			for _, beside := range f.Annotations[cli.PrerequisiteAnnotation] {
				for flag := range strings.SplitSeq(beside, " or ") {
					found++
					name, value, certain := strings.Cut(strings.TrimPrefix(flag, "--"), " ")
					other := c.Flags().Lookup(name)
					if other == nil || certain && other.Value.Set(value) != nil {
						t.Errorf("%s --%s goes with %s, which there is not", c.CommandPath(), f.Name, flag)
					}
				}
			}
			for _, instead := range f.Annotations[cli.AlternativeAnnotation] {
				if c.Flags().Lookup(instead) == nil {
					t.Errorf("%s has no --%s to use instead of --%s", c.CommandPath(), instead, f.Name)
				}
			}
		})
	})
	if found == 0 {
		t.Error("no flag goes with another")
	}
}
