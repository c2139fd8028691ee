package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A pipeline begins with a policy that its last run meets, and later runs are held to it.
func TestAPolicyBeginsWithWhatHeld(t *testing.T) {
	t.Parallel()
	run, err := filepath.Abs("testdata/store/zookeeper/20261217T125559.706Z")
	if err != nil {
		t.Fatal(err)
	}
	c := program(t, "policy", "init", run)
	dir := c.Dir
	at := func(args ...string) (string, string, int) {
		c := program(t, args...)
		c.Dir = dir
		return outcome(t, c)
	}
	if out, said, code := outcome(t, c); code != exitHolds || !strings.Contains(out, "The run passes with it.") {
		t.Fatalf("exit code %d\n%s%s", code, out, said)
	}
	if out, said, code := at("policy", "check"); code != exitHolds || !strings.Contains(out, "stalemate.yaml is valid") || !strings.Contains(out, "linearizable") {
		t.Errorf("exit code %d\n%s%s", code, out, said)
	}
	if _, said, code := at("policy", "init", run); code != exitUsage || !strings.Contains(said, "stalemate.yaml already exists") {
		t.Errorf("written over: exit code %d, %s", code, said)
	}
	if err := os.WriteFile(filepath.Join(dir, "stalemate.yaml"), []byte("version: 1\nrequire: {zookeeper: {get: fast}}\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, said, code := at("policy", "check"); code != exitUsage || !strings.Contains(said, "stalemate.yaml:2:") {
		t.Errorf("a wrong policy: exit code %d, %s", code, said)
	}
}

func TestShellsOfferTheValuesOfFlags(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ args, want string }{
		{"run redis --faults", "kill-leader"},
		{"run zookeeper --on", "docker"},
		{"check --require", "ordered-lag"},
		{"check --model", "list-append"},
	} {
		out, code := stalemate(t, "", append(append([]string{"__complete"}, strings.Fields(test.args)...), "")...)
		if code != exitHolds || !strings.Contains("\n"+out, "\n"+test.want+"\n") {
			t.Errorf("%s: exit code %d; want %q among\n%s", test.args, code, test.want, out)
		}
	}
}

// What init says of a run must be what check then says, even if the stored verdict has another answer.
func TestPolicyInitAgreesWithTheCommandThatItSuggests(t *testing.T) {
	for _, doubted := range []bool{false, true} {
		run := recorded(t, map[string]string{"get": "ordered-lag", "sync": "linearizable"})
		t.Chdir(t.TempDir())
		stalemate(t, "", "check", run.Dir)
		v, err := migrate.ParseVerdict([]byte(fileIn(t, run.Dir, runs.VerdictFile)), runs.VerdictFile)
		if err != nil {
			t.Fatal(err)
		}
		want := "The run passes with it."
		wantCode := exitHolds
		if doubted {
			info := run.Info
			info.Outcome = runs.Broken
			info.Error = "the disk was full"
			err = run.SetInfo(info)
			want = "see why:\n  stalemate check "
			wantCode = exitUndecided
		} else {
			v.Doubt(verdicts.CodeSearchLimit, "the time ran out")
			text, _ := runcheck.VerdictJSON(v)
			err = run.WriteFile(runs.VerdictFile, text)
		}
		if err != nil {
			t.Fatal(err)
		}
		said, _ := stalemate(t, "", "policy", "init", run.Dir)
		checked, code := stalemate(t, "", "check", run.Dir)
		if !strings.Contains(said, want) || code != wantCode || strings.Contains(inOneLine(checked), "the disk was full") != doubted {
			t.Errorf("init said\n%s\nand check, with exit code %d,\n%s", said, code, checked)
		}
	}
}
