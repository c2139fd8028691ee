package main

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// expectOutcome runs a command line, and compares its exit code and a part of what it prints.
func expectOutcome(t *testing.T, line string, want int, says string) {
	t.Helper()
	out, code := stalemate(t, "", strings.Fields(line)...)
	if code != want || !strings.Contains(strings.Join(strings.Fields(out), " "), says) {
		t.Errorf("%s: expected exit code %d and %q, found %d: %s", line, want, says, code, out)
	}
}

const deposingRun = "run kraft --seed 7 --time 5s --faults isolate-leader "

func TestOtherQuestionsLeaveARunAsItIs(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutcome(t, deposingRun+"--fail-on stale-leader", exitViolated, "FAIL")
	files := func() string {
		return fileIn(t, "store/latest", runs.VerdictFile) + fileIn(t, "store/latest", "report.html")
	}
	before := files()
	expectOutcome(t, "check store/latest", exitViolated, "FAIL")
	expectOutcome(t, "report store/latest --format html,json", exitHolds, "store")
	expectOutcome(t, "check store/latest --fail-on lost-writes", exitViolated, "no lost writes --fail-on held")
	expectOutcome(t, "check store/latest --policy none --fail-on lost-writes", exitHolds, "its own answer remains FAIL (no stale-leader reads)")
	expectOutcome(t, "report store/latest --policy none --format html,json", exitHolds, "its own answer remains FAIL")
	if files() != before || firstAnswerIn(fileIn(t, ".", "report.html")) != verdicts.Holds {
		t.Error("expected the run's files as they were, and the other answer in the working directory")
	}
	t.Chdir("store/latest")
	expectOutcome(t, "report . --policy none", exitUsage, "name another file with -o")
	replaceInFile(t, ".", runs.InfoFile, `"stale-leader"`, `"stale-reader"`)
	expectOutcome(t, "check .", exitUsage, `run.json: required: unknown condition "stale-reader"`)
}

func TestAnEditedPolicyFailsARunButPassesNone(t *testing.T) {
	t.Chdir(t.TempDir())
	const lax, strict = "version: 1\n", "version: 1\nfail-on: stale-leader\n"
	write(t, ".", "stalemate.yaml", lax)
	expectOutcome(t, deposingRun, exitHolds, "PASS")
	write(t, ".", "stalemate.yaml", strict)
	expectOutcome(t, "check store/latest", exitViolated, "its own answer remains PASS")
	expectOutcome(t, deposingRun, exitViolated, "FAIL")
	write(t, ".", "stalemate.yaml", lax)
	expectOutcome(t, "check store/latest", exitViolated, "add --policy stalemate.yaml")
	expectOutcome(t, "check store/latest --policy stalemate.yaml", exitHolds, "its own answer remains FAIL")
}

func TestARunKeepsAnAllowanceThatHasExpiredSince(t *testing.T) {
	t.Chdir(t.TempDir())
	defer func(was func() time.Time) { cli.Now = was }(cli.Now)
	write(t, ".", "p.yaml", "version: 1\nrequire: {kraft: {leader: {max-staleness: 1ms}}}\nallow: [{anomaly: too-stale, reason: known, expires: 2999-01-01}]")
	expectOutcome(t, deposingRun+"--policy p.yaml", exitHolds, "allowed")
	cli.Now = func() time.Time { return time.Date(3000, 1, 1, 0, 0, 0, 0, time.UTC) }
	expectOutcome(t, "check store/latest", exitHolds, "allowed")
	expectOutcome(t, "check store/latest --policy p.yaml", exitViolated, "its own answer remains PASS")
}

func TestTheFinalAnswerOfAnEarlierReleaseStands(t *testing.T) {
	old := copyOfRun(t, "testdata/stored/f523b8e/fail-on")
	run := copyOfRun(t, old)
	t.Chdir(t.TempDir())
	expectOutcome(t, "check "+run, exitViolated, "required and broken: no stale-leader reads")
	expectOutcome(t, "check "+run+" --policy none", exitHolds, "its own answer remains FAIL")
	expectOutcome(t, "report "+run+" --format json,junit,sarif,html,markdown,svg", exitHolds, "this is the stored answer")
	if fileIn(t, run, runs.VerdictFile) != fileIn(t, old, runs.VerdictFile) || !strings.Contains(fileIn(t, run, "junit.xml"), "<failure") {
		t.Error("expected the verdict as it was, and a failure in junit.xml")
	}
}

func TestAProgramWithOnlyTheRootPackageGivesTheAnswersOfTheCommand(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	dir := t.TempDir()
	library := filepath.Join(dir, "library.exe")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s", "-o", library, "./testdata/library").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	write(t, dir, "no-such-path.yaml", "version: 1\n"+`require: {zookeeper: {"*": none, quorum: linearizable}}`)
	write(t, dir, "built-in.yaml", "version: 1\n"+`require: {"*": {"*": none}, etcd: {"*": linearizable}}`)
	for _, test := range []struct {
		subject, flags string
		want           int
	}{
		{"stored/148db75/zookeeper", "--policy " + filepath.Join(dir, "no-such-path.yaml"), exitUndecided},
		{"unchecked/deposed.jsonl", "--policy " + filepath.Join(dir, "built-in.yaml"), exitHolds},
		{"unchecked/deposed.jsonl", "--max-overlap 1s --policy " + filepath.Join(dir, "built-in.yaml"), exitViolated},
		{"unchecked/deposed.jsonl", "--fail-on stale", exitUsage},
		{"stored/f523b8e/fail-on", "", exitViolated},
		{"killed", "", exitViolated}, // a run of kraft as processes, with fewer of its reads
		{"killed", "--fail-on divergence,lost-writes", exitViolated},
		{"killed", "--policy none --fail-on divergence,lost-writes", exitUndecided},
	} {
		subject := filepath.Join("testdata", test.subject)
		if filepath.Ext(subject) == "" {
			subject = copyOfRun(t, subject)
		}
		args := append(strings.Fields(test.flags), subject)
		out, _, ofLibrary := outcome(t, exec.CommandContext(t.Context(), library, args...))
		_, ofCommand := stalemate(t, "", slices.Insert(args, 0, "check")...)
		if ofLibrary != test.want || ofCommand != test.want {
			t.Errorf("%v: the library gives %d, and the command %d: %s", test, ofLibrary, ofCommand, out)
		}
	}
}

func TestJudgingARunInGoKeepsItsAnswer(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	expectOutcome(t, deposingRun+"--max-overlap 1ms --store "+store, exitViolated, "FAIL")
	run, err := runs.Open(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := experiment.Judge(t.Context(), run, checker.Options{}); err != nil || readVerdict(t, run.Dir).Final.Answer != verdicts.Violated {
		t.Errorf("%v: the stored answer is %+v", err, readVerdict(t, run.Dir).Final)
	}
}
