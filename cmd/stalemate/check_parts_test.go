package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestFilesOfClientsPassOnlyTogether(t *testing.T) {
	t.Parallel()
	const named, anonymous = "client,op,key,value,start_ms,end_ms\n", "op,key,value,start_ms,end_ms\n"
	const (
		alice     = named + "alice,put,k,1,10,20\nalice,get,k,1,70,80\n"
		bob       = named + "bob,put,k,2,30,40\nbob,get,k,2,50,60\n"
		laterBob  = named + "bob,put,k,2,90,100\nbob,get,k,2,110,120\n"
		carolDave = named + "carol,put,k,2,30,40\ndave,get,k,2,50,60\n"
	)
	unnamed := func(text, name string) string {
		return anonymous + strings.ReplaceAll(strings.TrimPrefix(text, named), name+",", "")
	}
	for _, c := range []struct {
		name  string
		files map[string]string
		code  int
	}{
		{"named clients", map[string]string{"a.csv": alice, "b.csv": bob}, exitUndecided},
		{"several in a file", map[string]string{"a.csv": alice, "b.csv": carolDave}, exitUndecided},
		{"no names", map[string]string{"a.csv": unnamed(alice, "alice"), "b.csv": unnamed(bob, "bob")}, exitUndecided},
		{"beside a history without times", map[string]string{"0.edn": script.EDN(t, "0: write 1; 0: read 1"), "a.csv": alice, "b.csv": bob}, exitUndecided},
		{"beside another test", map[string]string{"a.csv": alice, "b.csv": bob, "c.csv": alice}, exitUndecided},
		{"clients that agree", map[string]string{"a.csv": alice, "b.csv": laterBob}, exitHolds},
		{"two tests with the same client", map[string]string{"a.csv": alice, "b.csv": strings.ReplaceAll(bob, "bob", "alice")}, exitHolds},
	} {
		if out, code := stalemate(t, "", "check", folderWith(t, c.files)); code != c.code {
			t.Errorf("%s: exit code %d, want %d:\n%s", c.name, code, c.code, out)
		}
	}
}

func TestARecordedIsolationLevelIsNotAskedOfARegister(t *testing.T) {
	t.Parallel()
	dir := folderWith(t, map[string]string{
		"history.edn": script.EDN(t, "0: write 1; 0: write 2; 0: read 1"),
		"jepsen.log":  "INFO jepsen.core: Running test:\n{:db\n #object[a.db]\n :expected-consistency-model :read-committed}\n",
	})
	if out, code := stalemate(t, "", "check", dir); code != exitViolated || strings.Contains(out, "read-committed") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestTheReportOnARunHasTheDoubtsOfItsFolder(t *testing.T) {
	t.Parallel()
	dir := folderWith(t, map[string]string{"b.edn.gz": truncatedGzip})
	run := filepath.Join(dir, "run")
	if err := os.CopyFS(run, os.DirFS("testdata/stored/b33a7ff/zookeeper")); err != nil {
		t.Fatal(err)
	}
	nothing := "--policy=" + policyFile(t, requiring("none"))
	for argument, want := range map[string]string{run: "## PASS", dir: "## UNDECIDED"} {
		if out, _ := stalemate(t, "", "report", argument, nothing, "--format=markdown", "-o", "-"); !strings.Contains(out, want) {
			t.Errorf("%s: want %s:\n%s", argument, want, out)
		}
	}
	stored := fileIn(t, run, runs.VerdictFile)
	c := program(t, "report", dir, "--format=json")
	if _, said, code := outcome(t, c); code != exitHolds {
		t.Fatalf("exit code %d: %s", code, said)
	}
	if !strings.Contains(fileIn(t, c.Dir, runs.VerdictFile), "b.edn.gz") {
		t.Error("the report lacks the doubt")
	}
	if fileIn(t, run, runs.VerdictFile) != stored {
		t.Error("the doubt has changed the verdict of the run itself")
	}
}
