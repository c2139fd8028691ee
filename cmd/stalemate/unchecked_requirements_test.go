package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestARequirementThatWasNotCheckedIsNotMet(t *testing.T) {
	t.Parallel()
	const ownSystem, lag = "names no system", `require: {"*": {"*": ordered-lag}`
	for _, test := range []struct {
		subject, policy string
		code            int
		says            string
	}{
		{"queue-lost.jsonl --model message-queue --require at-most-once", "fail-on: divergence", exitViolated, "message was lost"},
		{"deposed.jsonl --max-staleness 0s", lag + "}", exitViolated, "staleness at most 1ns"},
		{"deposed.jsonl", lag + "}\nfail-on: {mystore: stale-leader}", exitUndecided, ownSystem},
		{"deposed.jsonl", lag + "}\nmax-overlap: {mystore: 1s}", exitUndecided, ownSystem},
		{"deposed.jsonl", lag + `, mystore: {"*": linearizable}}`, exitUndecided, ownSystem},
		{"deposed.jsonl", lag + `, mystore: {together: {max-staleness: 1s}}}`, exitUndecided, ownSystem},
		{"deposed.jsonl", lag + "}\nfail-on: {mystore: lost-writes, etcd: stale-leader}", exitHolds, "other system"},
		{"logs-deposed", "fail-on: [stale-leader, lost-writes]", exitViolated, "deposed leader"},
		{"logs-deposed", "max-overlap: 1h", exitUndecided, "no longer overlap"},
		{"logs-deposed", `require: {kafka-logs: {"*": linearizable}}`, exitUndecided, "remove it from the entry"},
		{"logs-deposed --allow lost-writes", lag + "}\nfail-on: {kafka: stale-leader, kafka-logs: divergence}", exitHolds, "other system"},
	} {
		dir := t.TempDir()
		write(t, dir, "p.yaml", "version: 1\n"+test.policy)
		reports := " --report junit=" + filepath.Join(dir, "j") + " --report sarif=" + filepath.Join(dir, "s") + " --report markdown=" + filepath.Join(dir, "m")
		expectOutcome(t, "check testdata/unchecked/"+test.subject+" --policy "+filepath.Join(dir, "p.yaml")+reports, test.code, test.says)
		for file, mark := range map[string]string{"j": "<error", "s": `"kind": "open"`, "m": "UNDECIDED"} {
			if test.code == exitUndecided && !strings.Contains(fileIn(t, dir, file), mark) {
				t.Errorf("%v: a report lacks %s", test, mark)
			}
		}
	}
}

func TestAHistoryWithoutAFailoverIsNotComparedWithOneThatHadOne(t *testing.T) {
	t.Parallel()
	calm := filepath.Join(t.TempDir(), "calm.json")
	failover := filepath.Join(t.TempDir(), "failover.json")
	expectOutcome(t, "check testdata/unchecked/calm.jsonl --require ordered-lag --report json="+calm, exitHolds, "PASS")
	expectOutcome(t, "check testdata/unchecked/failover.jsonl --require ordered-lag --report json="+failover, exitHolds, "PASS")
	expectOutcome(t, "diff "+failover+" "+calm, exitUndecided, "a leader was deposed")
	expectOutcome(t, "diff "+calm+" "+failover, exitHolds, "")
}

func TestDiffOfLevelsAppliesOnlyANamedOrAKeptPolicy(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutcome(t, deposingRun+"--name a", exitHolds, "PASS")
	expectOutcome(t, "run kraft --seed 8 --time 10s --faults isolate-leader", exitHolds, "PASS")
	const levelsOnly = "diff store/a/latest store/latest --levels-only"
	write(t, ".", "stalemate.yaml", "version: 1\nrequire: {kraft: {broker: {max-staleness: 1s}}}")
	expectOutcome(t, levelsOnly, exitHolds, "")
	expectOutcome(t, levelsOnly+" --policy stalemate.yaml", exitViolated, "staleness at most 1s")

	write(t, ".", "stalemate.yaml", "version: 1\nrequire: {kraft: {leader: linearizable}}")
	expectOutcome(t, "run kraft --seed 7 --time 2s --faults none --name a", exitHolds, "PASS")
	expectOutcome(t, deposingRun, exitViolated, "FAIL")
	write(t, ".", "stalemate.yaml", "no policy")
	expectOutcome(t, levelsOnly, exitViolated, "linearizable, as required")
}

func TestUnrelatedFilesAreCheckedAlone(t *testing.T) {
	t.Chdir(t.TempDir())
	const head = "client,op,key,value,start_ms,end_ms\n"
	write(t, ".", "a.csv", head+"a,put,k,1,1700000000000,1700000000005\na,get,k,1,1700000000040,1700000000045\n")
	write(t, ".", "b.csv", head+"b,put,k,2,1700000000010,1700000000015\nb,get,k,2,1700000000020,1700000000025\n")
	for _, files := range []string{"a.csv b.csv", "."} {
		expectOutcome(t, "check "+files, exitUndecided, "--unrelated")
		expectOutcome(t, "check --unrelated "+files, exitHolds, "b.csv")
		expectOutcome(t, "check --merge "+files, exitViolated, "FAIL")
	}
	expectOutcome(t, "check --merge --unrelated .", exitUsage, "unrelated")
}
