package main

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// verdictOfRun runs the words after "stalemate run", and expects an exit code.
func verdictOfRun(t *testing.T, line string, want int, more ...string) (v *verdicts.Verdict, dir string) {
	t.Helper()
	store := runtest.Store(t)
	out, said, code := outcome(t, program(t, slices.Concat(strings.Fields("run "+line), more, []string{"--store", store})...))
	dir = filepath.Join(store, "latest")
	text, err := os.ReadFile(filepath.Join(dir, runs.VerdictFile))
	if err != nil || code != want {
		t.Fatalf("%s: exit code %d, want %d; %v\n%s%s", line, code, want, err, said, out)
	}
	if v, err = migrate.ParseVerdict(text, runs.VerdictFile); err != nil {
		t.Fatal(err)
	}
	return v, dir
}

func TestWriteThenCrashOnRealZooKeeper(t *testing.T) {
	t.Parallel()
	needs.Declare(t, needs.Servers)
	needZooKeeper(t)
	// With many partitions, clients do not repair all that the brokers have missed before they see some of it.
	v, _ := verdictOfRun(t, "push --on local --trouble write-then-crash --partitions 24 --depose-within 2m", exitViolated)
	if !v.Tested.Trouble.MomentCame || !v.Warns(verdicts.CodeGuardsOff) || v.Paths["broker"].Class != verdicts.ClassDivergent {
		t.Errorf("the path broker is %s, with %+v and %q", v.Paths["broker"].Class, v.Tested.Trouble, v.Warnings())
	}
}

func TestARealRunPassesOnlyIfItsMomentCame(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	const kraft = "kraft --on local --settle 1m "
	v, dir := verdictOfRun(t, kraft+"--trouble lost-push --depose-within 2m", exitHolds)
	if !v.Tested.Trouble.MomentCame || v.Paths["broker"].Class != verdicts.ClassOrderedLag {
		t.Errorf("the path broker is %s, with %+v", v.Paths["broker"].Class, v.Tested.Trouble)
	}
	// That schedule kills nobody.
	v, dir = verdictOfRun(t, kraft+"--trouble write-then-crash", exitUndecided, "--schedule", filepath.Join(dir, runs.ScheduleFile))
	if v.Tested.Trouble.MomentCame || len(v.Tested.Faults) == 0 || !v.Warns(verdicts.CodeMomentMissed) {
		t.Errorf("got %+v and %q", v.Tested.Trouble, v.Warnings())
	}
	if out, code := stalemate(t, "", "check", dir, "--require", "none"); code != exitUndecided {
		t.Errorf("a later check has exit code %d: %s", code, out)
	}
}

func TestKafkaOnRealServersDivergesOnlyWithZooKeeper(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	verdictOfRun(t, "kafka-kraft --read broker --trouble "+troubles.WriteThenCrash, exitHolds)
	verdictOfRun(t, "kafka-zk --read broker --trouble "+troubles.ReorderedPush, exitViolated)
}

func TestKafkaOnRealServersLosesTheLastReplicaOnlyToAnUncleanElection(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	const job = "kafka-kraft --trouble " + troubles.LastReplica
	v, _ := verdictOfRun(t, job, exitHolds)
	if !v.Tested.Trouble.MomentCame {
		t.Errorf("got %+v", v.Tested.Trouble)
	}
	verdictOfRun(t, job+" --unclean-leader-election-enable true", exitViolated)
}

func TestASimulationPicksASeedThatTriggersItsRace(t *testing.T) {
	t.Parallel()
	missed, _ := verdictOfRun(t, "push --trouble zombie-controller --seed 1", exitUndecided)
	if missed.Tested.Trouble.MomentCame || !missed.Warns(verdicts.CodeMomentMissed) {
		t.Errorf("got %+v and %q", missed.Tested.Trouble, missed.Warnings())
	}
	if picked, _ := verdictOfRun(t, "push --trouble zombie-controller", exitViolated); !picked.Tested.Trouble.MomentCame {
		t.Errorf("got %+v", picked.Tested.Trouble)
	}
}

func TestToysTakeTheFlagsOfOtherSystems(t *testing.T) {
	t.Parallel()
	const lost = " --trouble lost-push --time 6s "
	verdictOfRun(t, "kraft"+lost+"--require linearizable", exitViolated)
	verdictOfRun(t, "kraft"+lost+"--require linearizable --read quorum", exitUndecided) // only brokers show a lost update
	verdictOfRun(t, "kraft"+lost+"--max-staleness 1m", exitHolds)
	v, dir := verdictOfRun(t, "kraft"+lost+"--read broker,quorum --max-staleness 100ms", exitViolated)
	if v.Paths["leader"] != nil || v.Paths["quorum"] == nil || v.Warns(verdicts.CodeCausesUnchecked) {
		t.Errorf("got the paths %v and %q", slices.Collect(maps.Keys(v.Paths)), v.Warnings())
	}
	if out, code := stalemate(t, "", "check", dir); code != exitViolated {
		t.Errorf("the run has not kept its limit: %s", out)
	}
}

func TestATroubleInTheWrongPlaceGetsTheRightCommand(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"run push --on local --faults write-then-crash":                 "use: stalemate run push --on local --trouble write-then-crash",
		"run kraft --on local --schedule lost-push":                     "use: stalemate run kraft --on local --trouble lost-push",
		"run kafka-zk --trouble isolate-leader":                         "use: stalemate run kafka-zk --faults isolate-leader",
		"run push --trouble resend-on-failover":                         "use: stalemate run push --guards-off resend-on-failover",
		"run push --trouble ghost-topic":                                "use: stalemate lab scenario ghost-topic",
		"compare --on local --faults lost-push":                         "use: stalemate compare --on local --trouble lost-push",
		"lab scenario cut-off-leader":                                   "use: stalemate run push --trouble cut-off-leader",
		"run zookeeper --trouble lost-push":                             "stalemate run push --trouble",
		"run kraft --trouble last-replica":                              "needs real Kafka",
		"run kafka-zk --faults last-replica":                            "use: stalemate run kafka-zk --trouble last-replica",
		"run kafka-zk --trouble last-replica --workload log":            "needs the clients of --workload data",
		"compare --trouble last-replica":                                "use: stalemate run kafka-kraft --trouble last-replica",
		"run kafka-zk --trouble storm":                                  "only in the simulator",
		"run kafka-zk --trouble lostpush":                               "did you mean lost-push?",
		"run kafka-zk --trouble lost-push --workload log":               "needs clients that move the leaders",
		"run kraft --on local --trouble lost-push --read quorum":        "needs the path broker",
		"run kraft --on local --trouble failover-skew --controllers 1":  "the cluster has 1",
		"run kraft --on local --trouble cut-off-leader --controllers 1": "stalemate run kraft --controllers 1 --on local --trouble lost-push",
	} {
		_, said, code := outcome(t, program(t, strings.Fields(line)...))
		if code != exitUsage || !strings.Contains(strings.Join(strings.Fields(said), " "), want) {
			t.Errorf("%s: exit code %d: %s", line, code, said)
		}
	}
}
