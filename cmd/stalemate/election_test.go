package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/etcd"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const curatorElection = "testdata/elections/curator.jsonl.gz"

func TestEveryReportTellsTheOverlapOfAnElection(t *testing.T) {
	t.Parallel()
	const story = "a2 went on as leader, and stopped only after the fault had ended at 76.7 s: two leaders for at least 16.0 s."
	for _, format := range []string{"html", "svg", "markdown", "junit", "sarif", "json"} {
		if out, _ := stalemate(t, "", "report", curatorElection, "--format", format, "-o", "-"); !strings.Contains(out, story) {
			t.Errorf("%s: %.2000s", format, out)
		}
	}
	checkLeaders(t, "", curatorElection+" --strict-input", exitViolated, "verdict two leaders", story)
	checkLeaders(t, "", curatorElection+" --max-overlap 1m", exitUndecided, "not seen to end before the fault ended")
	checkLeaders(t, "", curatorElection+" --require linearizable", exitFailed, "it is an election")
}

func TestRequirementsOnAnElection(t *testing.T) {
	t.Parallel()
	const history = `{"time":0,"process":"cluster","type":"info","f":"members","value":["a1","a2"],"role":"instance"}
{"time":0,"process":"cluster","type":"info","f":"leads","node":"a1"}
{"time":4300000000,"process":"cluster","type":"info","f":"leads","node":"a2"}
{"time":5400000000,"process":"cluster","type":"info","f":"resigns","node":"a1"}
{"time":6000000000,"process":"cluster","type":"info","f":"resigns","node":"a2"}
{"time":9000000000,"process":"cluster","type":"info","f":"leads","node":"a1"}
`
	policy := filepath.Join(t.TempDir(), "policy.yaml")
	if err := os.WriteFile(policy, []byte("version: 1\nmax-overlap: 2s\nrequire: {'*': {'*': linearizable}}\nfail-on: [lost-writes]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	checkLeaders(t, history, "-", exitViolated, "two leaders for 1.1 s", "(timely-resignation)")
	checkLeaders(t, history, "- --max-overlap 1s", exitViolated, "overlap at most 1s")
	checkLeaders(t, history, "- --max-overlap 2s --max-outage 4s", exitHolds, "which is within the limit")
	checkLeaders(t, history, "- --max-overlap 2s --max-outage 2s", exitViolated, "no instance led for 3.0 s")
	checkLeaders(t, history, "- --max-overlap 2s --fail-on stale-leader", exitViolated, "no overlap of leaders")
	checkLeaders(t, history, "- --policy "+policy, exitHolds, "an election has no reads or writes")
	unmoved := strings.ReplaceAll(history, `"node":"a2"`, `"node":"a1"`)
	checkLeaders(t, unmoved, "- --max-overlap 2s", exitUndecided, "the lead never moved")
	checkLeaders(t, unmoved, "- --fail-on untested", exitViolated, "the lead never moved")
}

// electionCommand returns a command on an experiment with testdata/elections/instance.py, which is given two secrets.
func electionCommand(t *testing.T, command, lines, flags string) *exec.Cmd {
	t.Helper()
	const instances = "instances: 2\ncommand: python3 SCRIPTS/instance.py ${dir}/../terms ${PW} --password hunter2b\nresigns: lost\n"
	c := experimentCommand(t, command, instances+lines, flags)
	c.Env = append(c.Environ(), "PW=hunter2a")
	return c
}

// expectWithoutSecrets runs a command, and searches all that it prints and leaves behind.
func expectWithoutSecrets(t *testing.T, c *exec.Cmd, want int, says ...string) {
	t.Helper()
	out, said, code := outcome(t, c)
	all := strings.Join(strings.Fields(out+said), " ")
	for _, text := range says {
		if code != want || !strings.Contains(all, text) || strings.Contains(all, "hunter2") {
			t.Fatalf("expected exit code %d, %q and no secret; found %d:\n%s%s", want, text, code, said, out)
		}
	}
	_ = filepath.WalkDir(c.Dir, func(path string, _ os.DirEntry, _ error) error {
		if text, _ := os.ReadFile(path); bytes.Contains(text, []byte("hunter2")) {
			t.Errorf("%s has a secret", path)
		}
		return nil
	})
}

func TestAnInstanceThatWakesAsLeaderFails(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := electionCommand(t, "run", "leads: became leader\nworks: worked", "--faults pause-leader --report markdown=r.md")
	expectWithoutSecrets(t, c, exitViolated, "verdict two leaders", "exited and had to be started again")
}

func TestAFencedInstancePasses(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := electionCommand(t, "run", "leads: became leader\n"+`works: token (\d+)`, "--max-outage 10m")
	expectWithoutSecrets(t, c, exitHolds, "had a lower token", "2 of 2 took effect", "outage at most 10m")
}

func TestAPatternThatNeverMatchesIsAnError(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := electionCommand(t, "run", "leads: elected\nstart-within: 3s", "--try")
	c.Env = append(c.Environ(), "TMPDIR="+t.TempDir()) // a try that fails keeps its folder
	expectWithoutSecrets(t, c, exitFailed, "app.yaml:4: no instance leads", "raise start-within")
}

func TestAHuntFindsTwoLeaders(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := electionCommand(t, "hunt", "leads: became leader\nworks: worked", "--faults pause-leader --seed 1 --stop-on-violation --shrink-for 0 --repeat 0")
	expectWithoutSecrets(t, c, exitViolated, "violated: one leader at a time")
}

func TestTheSampleElectionPassesOnEtcd(t *testing.T) {
	needs.Declare(t, needs.Servers)
	if err := etcd.NewSystem().Find(t.Context(), systems.Processes, systems.NoHardware); err != nil {
		t.Skip(err)
	}
	t.Parallel()
	write := program(t, "init", "election")
	expectWithoutSecrets(t, write, exitHolds, "scheduler.py")
	run := program(t, strings.Fields("run experiment.yaml --faults isolate-leader --store-size 1 --store-set initial-cluster-token=hunter2")...)
	run.Dir = write.Dir
	expectWithoutSecrets(t, run, exitHolds, "is cut off from etcd")
}

func TestAMisspeltFaultIsRefusedWhereFaultsMayBeLeftOut(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"run kraft", "run push --trouble storm"} {
		out, code := stalemate(t, "", strings.Fields(command+" --faults kill-node,isolate-leeder")...)
		if code != exitUsage || !strings.Contains(out, "did you mean isolate-leader?") {
			t.Errorf("%s: exit code %d: %s", command, code, out)
		}
	}
}

func TestAClosedPipeLosesNoReport(t *testing.T) {
	t.Parallel()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	reader.Close()
	defer writer.Close()
	c := program(t, "run", "kraft", "--time", "2s", "--trouble", "none", "--name", "k", "--report", "junit=junit.xml")
	c.Stdout = writer
	c.Stderr = writer
	if err := c.Run(); err != nil {
		t.Fatal(err)
	}
	for _, report := range []string{"junit.xml", "store/k/latest/report.html"} {
		if _, err := os.Stat(filepath.Join(c.Dir, report)); err != nil {
			t.Error(err)
		}
	}
}
