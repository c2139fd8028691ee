package main

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// randomCheck returns the arguments of check for a random history on two paths. It may have a log that
// contradicts it, a policy, and limits.
func randomCheck(t *testing.T, r *rand.Rand) []string {
	var history, log strings.Builder
	at := 0
	operation := func(f, path, outcome string, value int) {
		const event = `{"time":%d,"process":%d,"type":%q,"f":%q,"key":"k","value":%d,"node":"n%[2]d","path":%[6]q}` + "\n"
		client := r.IntN(3)
		at++
		fmt.Fprintf(&history, event, at*1e9, client, "invoke", f, value, path)
		fmt.Fprintf(&history, event, at*1e9+5e8, client, outcome, f, value, path)
	}
	logged := 0
	for written := 1; written < 3+r.IntN(3); written++ {
		failed := written > 1 && r.IntN(6) == 0
		operation("write", "", map[bool]string{false: "ok", true: "fail"}[failed], written)
		if r.IntN(8) > 0 && (!failed || r.IntN(2) == 0) {
			logged++
			fmt.Fprintf(&log, `{"order":%d,"key":"k","value":%d}`+"\n", written, written)
		}
		for range 1 + r.IntN(2) {
			operation("read", []string{"a", "b"}[r.IntN(2)], "ok", max(1, written-r.IntN(6)/3))
		}
	}
	fmt.Fprintf(&log, `{"end":true,"writes":%d,"complete":true}`+"\n", logged)
	files := map[string]string{"history.jsonl": history.String(), "log.jsonl": log.String()}
	dir := folderWith(t, files)
	levels := []verdicts.Level{verdicts.Linearizable, verdicts.OrderedLag, verdicts.MonotonicReads, verdicts.Eventual, verdicts.None}
	level := levels[r.IntN(len(levels))]
	args := []string{"check", filepath.Join(dir, "history.jsonl")}
	for _, flags := range [][]string{
		{"--log", filepath.Join(dir, "log.jsonl")},
		{"--max-outage", []string{"100ms", "1m"}[r.IntN(2)]},
		{"--max-staleness", []string{"100ms", "1m"}[r.IntN(2)]},
		{"--fail-on", string(policy.Conditions()[r.IntN(4)])},
	} {
		if r.IntN(4) == 0 {
			args = append(args, flags...)
		}
	}
	switch r.IntN(4) {
	case 0:
		return append(args, "--policy", policyFile(t, requiring(level)))
	case 1:
		allowed := slices.DeleteFunc(verdicts.Kinds(), func(verdicts.Kind) bool { return r.IntN(5) == 0 })
		return append(args, "--policy", policyFile(t, requiring(level)+allowing(allowed...)))
	}
	return append(args, "--require", string(level))
}

// answerOfJUnit returns the answer that a pipeline takes from test results.
func answerOfJUnit(t *testing.T, text string) verdicts.Answer {
	var suites struct {
		Failures int `xml:"failures,attr"`
		Errors   int `xml:"errors,attr"`
	}
	if err := xml.Unmarshal([]byte(text), &suites); err != nil {
		t.Fatal(err)
	}
	return answerOfCounts(suites.Failures, suites.Errors)
}

// answerOfSARIF returns the answer that code scanning takes from its results.
func answerOfSARIF(t *testing.T, text string) verdicts.Answer {
	var log struct {
		Runs []struct {
			Results []struct{ Level, Kind string }
		}
	}
	if err := json.Unmarshal([]byte(text), &log); err != nil {
		t.Fatal(err)
	}
	counts := map[string]int{}
	for _, result := range log.Runs[0].Results {
		counts[result.Level]++
		counts[result.Kind]++
	}
	return answerOfCounts(counts["error"], counts["open"])
}

func answerOfCounts(failures, open int) verdicts.Answer {
	switch {
	case failures > 0:
		return verdicts.Violated
	case open > 0:
		return verdicts.Undecided
	}
	return verdicts.Holds
}

func TestEveryOutputAgreesWithTheExitCode(t *testing.T) {
	t.Parallel()
	codes := map[int]int{}
	for seed := range uint64(scale.Count(t, 1000)) {
		args := randomCheck(t, rand.New(rand.NewPCG(seed, 0)))
		dir := t.TempDir()
		for format := range cli.ReportFormats {
			args = append(args, "--report", format+"="+filepath.Join(dir, format))
		}
		text, code := stalemate(t, "", args...)
		codes[code]++
		v, err := migrate.ParseVerdict([]byte(fileIn(t, dir, "json")), "json")
		if err != nil || v.Final == nil || v.Final.ExitCode != code || v.Final.Answer.ExitCode() != code || v.Final.Reason == "" {
			t.Fatalf("seed %d: exit code %d, but JSON has %+v, %v\n%s", seed, code, v.Final, err, text)
		}
		answer := v.Final.Answer
		result := reports.Result(answer)
		saysBroken := strings.Contains(text, "BROKEN") || strings.Contains(text, "TOO STALE")
		if len(v.Paths) == 0 { // a single path may have a sentence in place of the table
			saysBroken = saysBroken || strings.Contains(strings.Join(strings.Fields(text), " "), "required and broken")
		}
		for format, agrees := range map[string]bool{
			"text":     strings.HasPrefix(text, result),
			"markdown": strings.HasPrefix(fileIn(t, dir, "markdown"), "## "+result),
			"html":     strings.Contains(fileIn(t, dir, "html"), "<title>"+result),
			"junit":    answerOfJUnit(t, fileIn(t, dir, "junit")) == answer,
			"sarif":    answerOfSARIF(t, fileIn(t, dir, "sarif")) == answer,
			"class":    answer != verdicts.Violated || v.Final.Class != verdicts.ClassLinearizable || v.OutageLimit != nil || slices.Contains(args, "untested"),
			"the loss": v.ProvenLosses() == 0 || v.Final.Class == verdicts.ClassDivergent,
			"the word": saysBroken == (answer == verdicts.Violated) || v.WithLog != nil || v.OutageLimit != nil,
		} {
			if !agrees {
				t.Fatalf("seed %d: %s disagrees with %+v:\n%s", seed, format, *v.Final, text)
			}
		}
	}
	if least := scale.Floor(t, 40); min(codes[exitHolds], codes[exitViolated], codes[exitUndecided]) < least {
		t.Errorf("the exit codes are too uniform: %v", codes)
	}
}

func TestSamplesTellTheirTrueStories(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ args, want, unwanted string }{
		{"story-old-claim.jsonl", "n1 may have been a deposed leader: n2 had taken over", "n1 (epoch 1) from"},
		{"story-key-type.jsonl", "n1 still answered for 7", "behind"},
		{"story-host-and-port.jsonl", "n2:2379 was cut off from the other nodes, which is one of two possible causes.", "warning: faults"},
		{"story-heal.jsonl", "21.0 s to 22.5 s n2 was behind", "cut off"},
		{"story-majority-not-asked.jsonl", "while all writes went to n1", "although a majority"},
		{"set-lost-count.edn --require eventual", "3 of 3 acknowledged writes are lost", "2 of 2"},
	} {
		out, _ := stalemate(t, "", strings.Fields("check testdata/samples/"+test.args)...)
		if out = strings.Join(strings.Fields(out), " "); !strings.Contains(out, test.want) || strings.Contains(out, test.unwanted) {
			t.Errorf("%s: %s", test.args, out)
		}
	}
}

func TestARunThatTestedNoStaleLeaderNamesTheCommandThatDoes(t *testing.T) {
	t.Parallel()
	store := runtest.Store(t)
	out, _ := stalemate(t, "", "run", "kraft", "--trouble", "reordered-push", "--seed", "7", "--partitions", "3", "--time", "5s", "--store", store)
	_, next, _ := strings.Cut(out, "\nnext    stalemate ")
	if want := "run kraft --partitions 3 --seed 7 --store " + store + " --faults isolate-leader\n"; next != want {
		t.Fatalf("want %s in:\n%s", want, out)
	}
	out, _ = stalemate(t, "", strings.Fields(next)...)
	if strings.Contains(out, "not tested") || !strings.Contains(out, "next    stalemate serve --store "+store) || !strings.Contains(out, "path leader: ") {
		t.Error(out)
	}
}

func TestTheFolderOfARunHasTheAnswerOfItsPolicy(t *testing.T) {
	t.Parallel()
	store := runtest.Store(t)
	out, code := stalemate(t, "", "run", "kraft", "--seed", "7", "--partitions", "3", "--time", "5s", "--store", store, "--policy", policyFile(t, requiring(verdicts.Linearizable)))
	text, err := os.ReadFile(filepath.Join(store, "latest", "verdict.json"))
	if err != nil {
		t.Fatal(err)
	}
	v, err := migrate.ParseVerdict(text, "verdict.json")
	if err != nil || code != exitViolated || v.Final.ExitCode != code || v.Final.Policy == "" || v.Kept != verdicts.Holds {
		t.Errorf("exit code %d, %+v, %v: %s", code, v.Final, err, out)
	}
}
