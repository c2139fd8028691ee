package stalemate_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

// failing is a test that only notes how it fails.
type failing struct {
	testing.TB
	text string
}

func (f *failing) Errorf(format string, a ...any) { f.text += fmt.Sprintf(format, a...) }
func (f *failing) Fatalf(format string, a ...any) { f.Errorf(format, a...) }

// required returns what Require says, and the folder of its report.
func required(t *testing.T, r *stalemate.Result, err error) (text, dir string) {
	reports := t.TempDir()
	t.Setenv(testreports.Variable, reports)
	test := &failing{TB: t}
	stalemate.Require(test, r, err)
	return strings.Join(strings.Fields(test.text), " "), filepath.Join(reports, t.Name())
}

func TestRequireTellsTheIncidentAndKeepsTheReport(t *testing.T) {
	r, err := stalemate.CheckFile(t.Context(), "examples/stale-leader.jsonl", stalemate.Options{})
	text, dir := required(t, r, err)
	page := filepath.Join(dir, "report.html")
	html, err := os.ReadFile(page)
	if !strings.HasPrefix(text, "FAIL:") || !strings.Contains(text, r.Incidents[0].Story()[0].Text) || !strings.HasSuffix(text, page) || !strings.Contains(string(html), "n1") {
		t.Errorf("%v: %s", err, text)
	}
}

func TestRequireIsSilentOnlyIfTheResultHolds(t *testing.T) {
	r, err := stalemate.CheckFile(t.Context(), "examples/stale-leader.jsonl", stalemate.Options{Require: "ordered-lag"})
	text, dir := required(t, r, err)
	if _, err := os.Stat(dir); text != "" || err == nil || len(r.Incidents) == 0 {
		t.Errorf("%q, with %d incidents", text, len(r.Incidents))
	}
	if text, _ := required(t, nil, errors.New("no such file")); !strings.Contains(text, "no such file") {
		t.Errorf("an error gives %q", text)
	}
}

func TestAFolderOfTheUserIsNotReplaced(t *testing.T) {
	reports := t.TempDir()
	t.Setenv(testreports.Variable, reports)
	mine := filepath.Join(reports, t.Name(), "mine.txt")
	if err := errors.Join(os.Mkdir(filepath.Dir(mine), 0o777), os.WriteFile(mine, nil, 0o666)); err != nil {
		t.Fatal(err)
	}
	r, err := stalemate.CheckFile(t.Context(), "examples/stale-leader.jsonl", stalemate.Options{})
	test := &failing{TB: t}
	stalemate.Require(test, r, err)
	if _, err := os.Stat(mine); err != nil || !strings.Contains(test.text, "could not be kept") {
		t.Errorf("%v: %s", err, test.text)
	}
}

func TestARunIsJudgedByThePolicyAndKeptWithItsReport(t *testing.T) {
	x, err := experiment.New("push")
	if err != nil {
		t.Fatal(err)
	}
	x.Store = runtest.Store(t)
	if err := errors.Join(x.Set("trouble", "reordered-push"), x.Set("seed", "7")); err != nil {
		t.Fatal(err)
	}
	policy := filepath.Join(t.TempDir(), "policy.yaml")
	if err := os.WriteFile(policy, []byte("version: 1\nfail-on: [divergence]\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	r, err := stalemate.Run(t.Context(), x, stalemate.Options{Policy: policy})
	text, dir := required(t, r, err)
	if r.Answer != stalemate.Violated || r.ExitCode != 1 || !strings.Contains(text, "applied a late push") {
		t.Errorf("%s with the exit code %d: %s", r.Answer, r.ExitCode, text)
	}
	if again, err := stalemate.CheckFile(t.Context(), dir, stalemate.Options{}); err != nil || again.Answer != stalemate.Violated {
		t.Errorf("the copy of the run gives %v, %v", again, err)
	}
	if again, err := stalemate.CheckFile(t.Context(), dir, stalemate.Options{Policy: "none", Allow: "divergence"}); err != nil || again.Answer != stalemate.Holds {
		t.Errorf("without the policy and with an allowance, the copy of the run gives %v, %v", again, err)
	}
}
