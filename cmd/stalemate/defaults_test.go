package main

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/text/junit"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The tests in this file are about one rule. Exit code 0 never comes with a divergence, a loss or a doubt that nobody
// allowed, and every report agrees with the exit code.

const defaultsFolder = "testdata/defaults"

// reportedResult is all that one command has said about its result.
type reportedResult struct {
	command, text string
	code          int
	// dir has the reports, each named after its format.
	dir string
}

var resultFormats = []string{"json", "junit", "sarif", "markdown"}

// withAllReports runs a command, and asks it for a report in each format.
func withAllReports(t *testing.T, args ...string) reportedResult {
	t.Helper()
	r := reportedResult{command: strings.Join(args, " "), dir: t.TempDir()}
	for _, format := range resultFormats {
		args = append(args, "--report", format+"="+filepath.Join(r.dir, format))
	}
	r.text, r.code = stalemate(t, "", args...)
	return r
}

var resultWords = map[int]string{exitHolds: "PASS", exitViolated: "FAIL", exitUndecided: "UNDECIDED"}

// checkTheRule fails unless the reports agree with the exit code, and a pass hides nothing. It skips an input that
// has no result.
func (r reportedResult) checkTheRule(t *testing.T) {
	t.Helper()
	word := resultWords[r.code]
	if word == "" {
		return
	}
	if !strings.Contains("\n"+r.text, "\n"+word+": ") || strings.Contains(r.text, "PASS, but") {
		t.Errorf("%s: the exit code is %d, and the text says\n%s", r.command, r.code, r.text)
	}
	if heading, _, _ := strings.Cut(fileIn(t, r.dir, "markdown"), "\n"); !strings.HasPrefix(heading, "## "+word+": ") {
		t.Errorf("%s: the exit code is %d, and the Markdown says %s", r.command, r.code, heading)
	}
	if code := exitCodeOfJUnit(r.junit(t)); code != r.code {
		t.Errorf("%s: the exit code is %d, and JUnit means %d", r.command, r.code, code)
	}
	if code := r.exitCodeOfSARIF(t); code != r.code {
		t.Errorf("%s: the exit code is %d, and SARIF means %d", r.command, r.code, code)
	}
	final := r.final(t)
	if final.ExitCode != r.code || final.Answer.ExitCode() != r.code {
		t.Errorf("%s: the exit code is %d, and the JSON has %s and %d", r.command, r.code, final.Answer, final.ExitCode)
	}
	if hidden := r.whatThePassHides(t); r.code == exitHolds && hidden != "" {
		t.Errorf("%s passes with %s:\n%s", r.command, hidden, r.text)
	}
}

func (r reportedResult) junit(t *testing.T) (report junit.Report) {
	t.Helper()
	if err := xml.Unmarshal([]byte(fileIn(t, r.dir, "junit")), &report); err != nil {
		t.Fatalf("%s: %v", r.command, err)
	}
	return report
}

func exitCodeOfJUnit(report junit.Report) int {
	switch {
	case report.Failures > 0:
		return exitViolated
	case report.Errors > 0:
		return exitUndecided
	}
	return exitHolds
}

func (r reportedResult) exitCodeOfSARIF(t *testing.T) int {
	t.Helper()
	type result struct{ Kind, Level string }
	var log struct{ Runs []struct{ Results []result } }
	if err := json.Unmarshal([]byte(fileIn(t, r.dir, "sarif")), &log); err != nil {
		t.Fatalf("%s: %v", r.command, err)
	}
	switch results := log.Runs[0].Results; {
	case slices.ContainsFunc(results, func(r result) bool { return r.Level == "error" }):
		return exitViolated
	case slices.ContainsFunc(results, func(r result) bool { return r.Kind == "open" }):
		return exitUndecided
	}
	return exitHolds
}

// final returns the final answer in the JSON of a history or of servers' logs.
func (r reportedResult) final(t *testing.T) verdicts.Final {
	t.Helper()
	var report struct{ Final verdicts.Final }
	if err := json.Unmarshal([]byte(fileIn(t, r.dir, "json")), &report); err != nil {
		t.Fatalf("%s: %v", r.command, err)
	}
	return report.Final
}

// whatThePassHides names what the JSON shows although no pass may have it, or returns "".
func (r reportedResult) whatThePassHides(t *testing.T) string {
	t.Helper()
	final := r.final(t)
	isAllowed := func(required verdicts.Requirement) bool {
		return required.Status != verdicts.StatusMet && required.Answer == verdicts.Holds
	}
	isWeakerLevel := func(required verdicts.Requirement) bool {
		return required.About == verdicts.AboutLevel && !verdicts.Level(required.Asked).Implies(verdicts.OrderedLag)
	}
	requiresNothing := func(required verdicts.Requirement) bool { return required.Asked == string(verdicts.None) }
	allowsSeveralOrders := slices.ContainsFunc(final.Requirements, isWeakerLevel)
	if slices.ContainsFunc(final.Requirements, isAllowed) || slices.ContainsFunc(final.Requirements, requiresNothing) {
		return ""
	}
	if final.Class == verdicts.ClassDivergent && !allowsSeveralOrders {
		return "a divergence"
	}
	v, err := migrate.ParseVerdict([]byte(fileIn(t, r.dir, "json")), r.command)
	if err != nil || v.Election != nil { // servers' logs and elections have no reads or writes
		return ""
	}
	loss := v.JudgeLoss().Status
	switch {
	case len(v.Doubts) > 0 && v.WithLog == nil:
		return "a doubt"
	case allowsSeveralOrders: // a concurrent write may have replaced the one that seems lost or missed
	case len(v.Facts.LastingLags) > 0:
		return "lag that does not end"
	case loss == verdicts.LossProven, loss == verdicts.LossSuspected:
		return "a loss"
	}
	return ""
}

func TestEachCaseGetsItsExitCodeWithoutFurtherFlags(t *testing.T) {
	t.Parallel()
	dir := copyOfRun(t, defaultsFolder) // check writes into the folders of runs
	for _, row := range rowsOf(filepath.Join(dir, "MANIFEST.tsv")) {
		args := append([]string{"check", row[0]}, strings.Fields(row[1])...)
		if out, code := stalemate(t, "", args...); !slices.Contains(strings.Fields(row[2]), strconv.Itoa(code)) {
			t.Errorf("%s %s: exit code %d, want %s (%s):\n%s", filepath.Base(row[0]), row[1], code, row[2], row[3], out)
		}
		if filepath.Base(row[0]) != "folder-with-cut-file" { // the JSON report holds one history
			withAllReports(t, args...).checkTheRule(t)
		}
	}
}

func TestTheRuleHoldsForGeneratedHistories(t *testing.T) {
	t.Parallel()
	levels := []string{"linearizable", "ordered-lag", "ordered-lag", "monotonic-reads", "causal", "eventual"}
	allowances := []string{"", "", "", "stale", "lost-writes", "divergence", "divergence,lost-writes"}
	codes := map[int]int{}
	for seed := range uint64(scale.Count(t, 3000)) {
		random := rand.New(rand.NewPCG(seed, 160))
		run := asyncstore.Simulate(seed)
		story := run.Render(run.Recorded)
		text := script.JSONL(t, story.Steps...)
		isOfStore := seed%2 == 0
		if !isOfStore {
			events, _ := reference.RandomMixture(random).Events(random)
			text = string(written(t, events, 0))
		}
		file := filepath.Join(folderWith(t, map[string]string{"history.jsonl": text}), "history.jsonl")
		level, allowed := anyOf(random, levels...), anyOf(random, allowances...)
		args := []string{"check", file, "--require", level}
		if allowed != "" {
			args = append(args, "--allow", allowed)
		}
		r := withAllReports(t, args...)
		r.command = fmt.Sprintf("seed %d: %s", seed, r.command)
		r.checkTheRule(t)
		codes[r.code]++
		mustNotPass := isOfStore && allowed == "" && level == "ordered-lag" && story.ShowsStuck
		if mustNotPass && r.code == exitHolds {
			t.Errorf("%s passes with a node that is stuck:\n%s", r.command, story)
		}
	}
	if least := scale.Floor(t, 300); min(codes[exitHolds], codes[exitViolated]) < least {
		t.Errorf("the exit codes are too uniform: %v", codes)
	}
}

func TestTheRuleHoldsForSimulations(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	codes := map[string][]int{}
	for seed := 1; seed <= scale.Count(t, 10); seed++ {
		for _, family := range toys.Families() {
			for _, system := range []string{"push", "kraft"} {
				r := withAllReports(t, "run", system, "--trouble", family.Name, "--seed", strconv.Itoa(seed), "--store", t.TempDir())
				r.checkTheRule(t)
				codes[system] = append(codes[system], r.code)
			}
		}
	}
	if !slices.Contains(codes["push"], exitViolated) || slices.Contains(codes["kraft"], exitViolated) || !slices.Contains(codes["kraft"], exitHolds) {
		t.Errorf("push must fail some runs, and kraft none: %v", codes)
	}
}

func TestTheRuleHoldsForTheCorpus(t *testing.T) {
	needs.Declare(t, needs.Slow, needs.Corpus)
	t.Parallel()
	const maxSize = 100 << 10
	manifests, _ := filepath.Glob(corpus + "/*/MANIFEST.tsv")
	var files []string
	for _, manifest := range append(manifests, corpus+"/MANIFEST.tsv") {
		for _, row := range rowsOf(manifest) {
			if info, err := os.Stat(row[0]); err == nil && !info.IsDir() && info.Size() < maxSize {
				files = append(files, row[0])
			}
		}
	}
	files = slices.Compact(slices.Sorted(slices.Values(files)))
	rand.New(rand.NewPCG(1, 160)).Shuffle(len(files), func(a, b int) { files[a], files[b] = files[b], files[a] })
	for _, file := range files[:min(len(files), scale.Count(t, len(files)))] {
		withAllReports(t, "check", file).checkTheRule(t)
		withAllReports(t, "check", file, "--require", "ordered-lag").checkTheRule(t)
	}
}
