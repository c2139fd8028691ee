package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// smallSimulation runs a small simulated cluster, and returns what was printed, in one line, and the
// run's folder.
func smallSimulation(t *testing.T, line string) (out, run string) {
	t.Helper()
	return smallSimulationWithCode(t, line, exitHolds)
}

func smallSimulationWithCode(t *testing.T, line string, want int) (out, run string) {
	t.Helper()
	store := runtest.Store(t)
	out, code := stalemate(t, "", append(strings.Fields("run "+line+" --size 3 --partitions 2 --clients 8 --settle 4s"), "--store", store)...)
	if code != want {
		t.Fatalf("%s: exit code %d: %s", line, code, out)
	}
	return strings.Join(strings.Fields(out), " "), filepath.Join(store, "latest")
}

func faultNames(v *verdicts.Verdict) (names []string) {
	for _, f := range v.Tested.Faults {
		names = append(names, f.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func TestTheSimulatorDeposesTheLeaderThatItIsToIsolate(t *testing.T) {
	t.Parallel()
	for _, system := range []string{"push", "kraft --guards-on tie-break"} {
		out, run := smallSimulation(t, system+" --faults isolate-leader --time 10s")
		v := readVerdict(t, run)
		if !slices.Equal(faultNames(v), []string{"isolate-leader"}) || !slices.ContainsFunc(v.Episodes, func(e verdicts.Episode) bool { return e.DeposedLeader }) {
			t.Errorf("%s: %s", system, out)
		}
		first := fileIn(t, run, runs.VerdictFile)
		saveTodaysVerdict(t, run)
		if v.Warns(verdicts.CodeCausesUnchecked) || fileIn(t, run, runs.VerdictFile) != first {
			t.Errorf("%s: the run cannot be repeated from its folder", system)
		}
	}
}

func TestTheSimulatorKeepsTheGivenTimesOfFaults(t *testing.T) {
	t.Parallel()
	out, run := smallSimulationWithCode(t, "push --faults pause-leader --fault-for 1s --fault-every 2s --fault-rest 500ms --time 4s", exitUndecided)
	want := "at 6.5s for 1s pause-leader\nat 8.5s for 1s pause-leader\n"
	nodes := strings.NewReplacer(" c1", "", " c2", "", " c3", "")
	if got := nodes.Replace(fileIn(t, run, "faults.txt")); got != want {
		t.Errorf("played\n%sexpected\n%s%s", got, want, out)
	}
}

func TestAFaultThatIsNotSimulatedGivesNoPass(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		flags, says string
		code        int
	}{
		{"--faults kill-node,wipe-disk", "--faults wipe-disk --on sim: the simulator does not have this fault", exitUsage},
		{"--faults lose-store --trouble cut-off-leader", "the nodes depend on no other servers", exitUsage},
		{"--faults kill-node --fault-for 1h", "a run of 4s is too short", exitUsage},
		{"--faults kill-node,pause-node", "UNDECIDED: the fault pause-node was not tested: it had no turn in 4s", exitUndecided},
	} {
		if out, _ := smallSimulationWithCode(t, "kraft --time 4s "+test.flags, test.code); !strings.Contains(out, test.says) {
			t.Errorf("%s: want %q in %s", test.flags, test.says, out)
		}
	}
}

func TestARunSaysEverywhereThatAGuardWasOff(t *testing.T) {
	t.Parallel()
	const said = "he guards broker-epoch and resend-until-answered were switched off"
	out, run := smallSimulation(t, "push --trouble lost-push --guards-off broker-epoch --time 2s")
	texts := map[string]string{"run": out}
	texts["check"], _ = stalemate(t, "", "check", run)
	for _, format := range []string{"html", "markdown", "junit", "sarif"} {
		dir := t.TempDir()
		stalemate(t, "", "check", run, "--report", format+"="+filepath.Join(dir, "report"))
		texts[format] = fileIn(t, dir, "report")
	}
	for name, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), said) {
			t.Errorf("%s does not say it", name)
		}
	}
	if info := strings.Join(strings.Fields(fileIn(t, run, runs.InfoFile)), ""); !strings.Contains(info, `"guards_off":["broker-epoch","resend-until-answered"]`) {
		t.Errorf("run.json: %s", info)
	}
}
