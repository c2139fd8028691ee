package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/text/junit"
)

func hasSkippedCase(report junit.Report) bool {
	return slices.ContainsFunc(report.Suites, func(s junit.Suite) bool { return s.Skipped > 0 })
}

func TestAllowAcceptsOnlyWhatItNames(t *testing.T) {
	t.Parallel()
	dir := copyOfRun(t, defaultsFolder)
	for line, want := range map[string]int{
		"run-divergent --allow divergence:leader":                             exitViolated,
		"run-divergent --allow lost-writes":                                   exitViolated,
		"run-divergent --allow divergence --fail-on divergence":               exitViolated,
		"run-lost-write --allow lost-writes":                                  exitHolds,
		"run-lost-write --allow divergence":                                   exitViolated,
		"run-missed-race --allow divergence,lost-writes":                      exitUndecided,
		"write-lost.jsonl --require monotonic-reads --allow lost-writes":      exitHolds,
		"write-lost.jsonl --require monotonic-reads --allow stale":            exitViolated,
		"write-lost.jsonl --require ordered-lag --allow lost-writes":          exitHolds,
		"loss-suspected.jsonl --require ordered-lag --allow lost-writes":      exitHolds,
		"loss-suspected.jsonl --require ordered-lag --allow stuck":            exitUndecided,
		"replica-stuck.jsonl --require ordered-lag --allow stuck":             exitHolds,
		"stale-leader.jsonl --allow stale":                                    exitHolds,
		"stale-leader.jsonl --allow stale --fail-on stale-leader":             exitViolated,
		"stale-leader.jsonl --allow stale:other":                              exitViolated,
		"stale-leader.jsonl --allow stael":                                    exitUsage,
		"stale-leader.jsonl --allow stale:":                                   exitUsage,
		"cut.jsonl.gz --allow stale,divergence,lost-writes":                   exitUndecided,
		"write-lost.jsonl --require none --allow stale --fail-on lost-writes": exitViolated,
	} {
		args := strings.Fields(line)
		args[0] = filepath.Join(dir, args[0])
		r := withAllReports(t, append([]string{"check"}, args...)...)
		r.checkTheRule(t)
		if r.code != want {
			t.Errorf("%s: exit code %d, want %d:\n%s", line, r.code, want, r.text)
		} else if want == exitHolds && !hasSkippedCase(r.junit(t)) {
			t.Errorf("%s: JUnit shows nothing as skipped", line)
		}
	}
}

func TestAllowingLostWritesHidesNothingElse(t *testing.T) {
	t.Parallel()
	const loses = "default every=1s; 0: a write x 1; 0: a write y 1; 0: a write y 2; 0: a write x 2; 1: b read x 2"
	const settles = "final-reads; 1: a read x 1; 1: a read y 2; 2: b read x 1"
	for lastRead, want := range map[string]int{"2: b read y 2": exitHolds, "2: b read y 1": exitViolated} {
		out, code := stalemate(t, script.JSONL(t, loses, settles, lastRead), "check", "-", "--require", "ordered-lag", "--allow", "lost-writes")
		headline, _, _ := strings.Cut(out, "\n\n")
		if code != want || strings.Contains(headline, "lost") != (want == exitHolds) {
			t.Errorf("%s: exit code %d, want %d:\n%s", lastRead, code, want, out)
		}
	}
}

func TestALimitOnStalenessAllowsLongLag(t *testing.T) {
	t.Parallel()
	stuck := filepath.Join(defaultsFolder, "replica-stuck.jsonl")
	policy := policyFile(t, "require: {'*': {'*': {level: ordered-lag, max-staleness: 2h}}}\n")
	expectOutcome(t, "check "+stuck+" --require ordered-lag", exitViolated, "lag that ends")
	expectOutcome(t, "check "+stuck+" --require ordered-lag --max-staleness 2h", exitHolds, "PASS")
	expectOutcome(t, "check "+stuck+" --policy "+policy, exitHolds, "PASS")
	expectOutcome(t, "check "+stuck+" --require ordered-lag --allow stuck", exitHolds, "PASS: b had been behind for")
}

func TestFlagsAddToTheRequirementsOfARun(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	store := t.TempDir()
	run := filepath.Join(store, "latest")
	if out, code := stalemate(t, "", "run", "push", "--trouble", "reordered-push", "--seed", "7", "--allow", "divergence", "--store", store); code != exitHolds {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	for flags, want := range map[string]int{
		"":                     exitHolds,
		"--max-outage 1h":      exitHolds,
		"--fail-on divergence": exitViolated,
		"--policy none --allow divergence:broker": exitHolds,
		"--policy none --allow divergence:leader": exitViolated,
		"--policy none": exitViolated,
	} {
		if out, code := stalemate(t, "", append([]string{"check", run}, strings.Fields(flags)...)...); code != want {
			t.Errorf("%q: exit code %d, want %d:\n%s", flags, code, want, out)
		}
	}
	if out, code := stalemate(t, "", "run", "kraft", "--trouble", "cut-off-leader", "--max-staleness", "1ms", "--store", store); code != exitViolated {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	if out, code := stalemate(t, "", "check", run, "--max-staleness", "1h"); code != exitViolated {
		t.Errorf("a looser limit replaced the run's own, with exit code %d:\n%s", code, out)
	}
}

// watchRun returns the folder of a run of a system, whose path watch promises only monotonic reads.
func watchRun(t *testing.T, system string, story ...string) string {
	t.Helper()
	info := `{"version": 2, "name": "a", "system": "` + system + `", "model": "register", "outcome": "finished", "promises": {"watch": "monotonic-reads"}}`
	return folderWith(t, map[string]string{runs.InfoFile: info, runs.HistoryFile: script.JSONL(t, story...)})
}

func TestABuiltInSystemAllowsOnlyItsDocumentedWeaknesses(t *testing.T) {
	t.Parallel()
	const (
		writes = "default path=watch; 0: a write x 1; 0: a write y 1; 0: a write x 2; 0: a write y 2"
		// b has the later write without the earlier one.
		forks = "1: b read y 2; 1: b read x 1; 1: b read x 2"
		// Two clients see b go back, and neither of them goes back itself.
		goesBack = "1: b read x 2; 2: b read x 1; 2: b read x 2"
	)
	for _, test := range []struct {
		system, reads, flags string
		want                 int
	}{
		{"zookeeper", forks, "", exitHolds},
		{"zookeeper", forks, "--fail-on divergence", exitViolated},
		{"zookeeper", goesBack, "", exitViolated},
		{"etcd", forks, "--require monotonic-reads", exitHolds},
		{"etcd", forks, "", exitViolated},
		{"mystore", forks, "", exitHolds}, // its user has named the level
	} {
		r := withAllReports(t, append([]string{"check", watchRun(t, test.system, writes, test.reads)}, strings.Fields(test.flags)...)...)
		r.checkTheRule(t)
		if r.code != test.want {
			t.Errorf("%s, %s %s: exit code %d, want %d:\n%s", test.system, test.reads, test.flags, r.code, test.want, r.text)
		}
	}
}
