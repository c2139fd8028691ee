package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/testing/formatstest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

var answerWords = map[int]string{exitHolds: "PASS", exitViolated: "FAIL", exitUndecided: "UNDECIDED", exitFailed: "NOTHING TO CHECK", exitUsage: "AN ERROR"}

var offeredReading = regexp.MustCompile(`(?m)^  ([A-Z][A-Z ]+) if .*:\n    (--.*)$`)

// codeOfLevel returns the exit code that the level alone would give. The smallest histories keep their level, but are
// undecided because none of their reads could have been stale.
func codeOfLevel(out string, code int) int {
	if code == exitUndecided && strings.Contains(strings.Join(strings.Fields(out), " "), "so no read could have been stale") {
		return exitHolds
	}
	return code
}

// followHints returns the answers that a refusal gives for its readings. It lets a shell split the flags
// of each, and fails unless they lead to that answer, or to the next question.
func followHints(t *testing.T, text, refusal string) (answers []string) {
	t.Helper()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("needs sh")
	}
	for _, offer := range offeredReading.FindAllStringSubmatch(refusal, -1) {
		answer, flags := offer[1], offer[2]
		words, err := exec.Command("sh", "-c", `printf '%s\0' `+flags).Output()
		if err != nil {
			t.Fatalf("%s: %v", flags, err)
		}
		args := append([]string{"check", "-"}, strings.Split(strings.TrimSuffix(string(words), "\x00"), "\x00")...)
		out, code := stalemate(t, text, args...)
		asksAgain := offeredReading.MatchString(out) && !strings.Contains(out, flags)
		if !strings.HasPrefix(answer, answerWords[code]) && !asksAgain {
			t.Errorf("%swith %s: want %s, got\n%s", text, flags, answer, out)
		}
		answers = append(answers, answer)
	}
	return answers
}

// Histories that are saved in many ways get the answer that trying every order gives, or are refused.
// At full scale there are 100,000. One in a hundred goes through the built program.
func TestNoWayOfSavingGivesTheOppositeAnswer(t *testing.T) {
	t.Parallel()
	cases := scale.Count(t, 5000)
	if scale.Full(t) {
		cases *= 20
	}
	codes := map[int]int{}
	for seed := range uint64(cases) {
		c := formatstest.New(seed)
		out, code := stalemate(t, c.Text, "check", "-")
		if seed%100 == 0 {
			built := program(t, "check", "-")
			built.Stdin = strings.NewReader(c.Text)
			_, _, code = outcome(t, built)
		}
		code = codeOfLevel(out, code)
		codes[code]++
		if (code == exitHolds && !c.Holds) || (code == exitViolated && c.Holds) {
			t.Errorf("seed %d, %s:\n%s%s", seed, c.Style, c.Text, out)
		}
		if code == exitUsage && !strings.Contains(out, " --") {
			t.Errorf("seed %d: the refusal names no flag:\n%s%s", seed, c.Text, out)
		}
		if code == exitUsage && codes[code] <= 100 {
			followHints(t, c.Text, out)
		}
	}
	answered := codes[exitHolds] + codes[exitViolated]
	t.Logf("of %d, %d pass, %d fail and %d get no answer", cases, codes[exitHolds], codes[exitViolated], cases-answered)
	const chance = 5                                  // by which a small sample may exceed the share
	refusesTooMany := cases-answered > cases/5+chance // most of these files have a further field, whose values may mean anything
	if refusesTooMany || min(codes[exitHolds], codes[exitViolated]) < scale.Floor(t, 1000) {
		t.Errorf("exit codes: %v", codes)
	}
}

func TestASavedMappingGivesTheSameAnswer(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	withRoles := 0
	cases := scale.Count(t, 1000)
	for seed := range uint64(cases) {
		text, file := formatstest.New(seed).Text, filepath.Join(dir, fmt.Sprint(seed))
		_, want := stalemate(t, text, "check", "-")
		if _, code := stalemate(t, text, "check", "-", "--save-mapping", file); code != exitHolds {
			continue
		}
		saved, _ := os.ReadFile(file)
		if out, got := stalemate(t, text, "check", "-", "--mapping", file); got != want {
			t.Errorf("seed %d: got %d, want %d\n%s%s%s", seed, got, want, text, saved, out)
		}
		if strings.Contains(string(saved), "process:") {
			withRoles++
		}
	}
	if 10*withRoles < 9*cases {
		t.Errorf("only %d of %d mappings name their fields", withRoles, cases)
	}
}

func TestExplainingTheInput(t *testing.T) {
	t.Parallel()
	const text = "client,op,key,value,sqlstate,start_ms,end_ms\n0,put,k,1,00000,10,20\n1,put,k,2,40001,30,40\n2,get,k,2,00000,50,60\n"
	out, code := stalemate(t, text, "check", "-", "--explain-input", "--json")
	var e convert.Explanation
	if err := json.Unmarshal([]byte(out), &e); err != nil || code != exitHolds {
		t.Fatalf("%d, %v:\n%s", code, err, out)
	}
	hasRoles := len(e.Fields) == 7 && slices.Contains(e.Fields, convert.FieldRole{Name: "sqlstate", Role: "ignored"}) &&
		slices.Contains(e.Fields, convert.FieldRole{Name: "start_ms", Role: "call"})
	hasWords := slices.Contains(e.Words, convert.Word{Field: "op", Value: "put", Meaning: "write"})
	hasExample := len(e.Examples) == 2 && e.Examples[1].Line == 4 && e.Examples[1].Became == `client 2: read of key "k" returned 2`
	if !hasRoles || !hasWords || !hasExample || e.Format != "csv" || !strings.HasPrefix(e.Times, "milliseconds") || len(e.Questions) != 1 {
		t.Errorf("got\n%s", out)
	}

	if out, _ := stalemate(t, "", "check", "../../examples/stale-leader.jsonl", "--explain-input"); strings.Contains(out, "ignored") || !strings.Contains(out, "epoch") {
		t.Errorf("the epoch of a leader counts, but got\n%s", out)
	}

	// A file that cannot be read still shows its fields.
	if out, code := stalemate(t, `{"who":0,"op":"get","t0":1,"t1":2}`, "check", "-", "--explain-input"); code != exitUsage || !strings.Contains(out, "t0") || !strings.Contains(out, "ignored") {
		t.Errorf("got %d:\n%s", code, out)
	}
	file := filepath.Join(t.TempDir(), "mapping.yaml")
	if err := os.WriteFile(file, []byte("mine"), 0o666); err != nil {
		t.Fatal(err)
	}
	_, code = stalemate(t, text, "check", "-", "--save-mapping", file)
	if kept, _ := os.ReadFile(file); code != exitUsage || string(kept) != "mine" {
		t.Errorf("got %d, and the file has %q", code, kept)
	}
}

// The readings must agree on what was asked, which may be less than linearizability, or a policy.
func TestReadingsAreComparedByTheFinalAnswer(t *testing.T) {
	t.Parallel()
	const text = "client,op,value,status,start_ms,end_ms\n0,put,1,ok,10,20\n1,put,2,,30,40\n2,get,1,ok,5000,5010\n"
	policy := filepath.Join(t.TempDir(), "policy.yaml")
	if err := os.WriteFile(policy, []byte("version: 1\nrequire: {\"*\": {\"*\": ordered-lag}}\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	for flags, want := range map[string]int{
		"": exitUsage, "--require ordered-lag": exitHolds, "--require ordered-lag --max-staleness 1s": exitUsage, "--policy " + policy: exitHolds,
	} {
		if out, code := stalemate(t, text, append([]string{"check", "-"}, strings.Fields(flags)...)...); code != want {
			t.Errorf("%s: got %d, want %d\n%s", flags, code, want, out)
		}
	}
	if out, code := stalemate(t, text, "convert", "-"); code != exitUsage || strings.Contains(out, `"invoke"`) {
		t.Errorf("convert: got %d\n%s", code, out)
	}
}

func TestAllOpenPointsAreOnOneScreen(t *testing.T) {
	t.Parallel()
	const text = "client,op,key,value,status,landed,password,call,return\n0,put,k,1,ok,true,hunter2,1,2\n0,put,k,2,queued,true,hunter2,3,4\n0,put,k,3,ok,false,hunter2,5,6\n1,get,k,2,ok,true,hunter2,7,8\n"
	out, code := stalemate(t, text, "check", "-")
	for _, want := range []string{"f=put (write) process=0", "queued=", "--ignore landed", "--save-mapping"} {
		if code != exitUsage || !strings.Contains(out, want) || strings.Contains(out, "hunter2") {
			t.Fatalf("got %d, want %q:\n%s", code, want, out)
		}
	}
	file := filepath.Join(t.TempDir(), "mapping.yaml")
	stalemate(t, text, "check", "-", "--word", "queued=ok", "--ignore", "landed", "--clock-error", "1ns", "--save-mapping", file)
	if out, code := stalemate(t, text, "check", "-", "--mapping", file, "--verbose"); code == exitUsage || !strings.Contains(out, "1ns") {
		t.Errorf("with the saved mapping: got %d\n%s", code, out)
	}
}

func TestAFlagWithoutEffectIsRefused(t *testing.T) {
	t.Parallel()
	const text = "client,op,key,value,start_ms,end_ms\n0,put,k,1,1,2\n1,get,k,1,7,8\n"
	for _, flags := range []string{
		"--function zap=write", "--word late=unknown", "--returns append=old", "--ignore size", "--skip warmup",
		"--offset-reset latest", "--leader-per key", "--duration-unit ms",
	} {
		if out, code := stalemate(t, text, strings.Fields("check - "+flags)...); code != exitUsage || !strings.Contains(out, "no effect") {
			t.Errorf("%s: got %d\n%s", flags, code, out)
		}
	}
	if out, code := stalemate(t, text, "check", "-", "--function", "zap=write,put=write"); code != exitHolds || !strings.Contains(out, "matches --function zap") {
		t.Errorf("got %d\n%s", code, out)
	}
}

func TestIncrementsAreCheckedAgainstTheirResults(t *testing.T) {
	t.Parallel()
	rows := func(results ...int) string {
		text := "client,op,key,result,start_ms,end_ms\n"
		for i, n := range results {
			text += fmt.Sprintf("%d,incr,n,%d,10,20\n", i, n)
		}
		return text + fmt.Sprintf("0,get,n,%d,30,40\n", len(results))
	}
	for _, c := range []struct {
		text, flags string
		want        int
	}{
		{rows(2, 3, 1), "", exitHolds},
		{rows(2, 2, 1), "", exitViolated},
		{rows(2, 2, 1), "--require ordered-lag", exitViolated},
		{rows(2, 2, 1), "--model counter", exitViolated},
		{rows(2, 2, 1), "--returns incr=none", exitHolds},
		{rows(2, 3, 1), "--require eventual", exitHolds},
		{rows(2, 0, 1), "", exitUsage},
		{rows(2, 0, 1), "--returns incr=old", exitHolds},
		{rows(71, 75, 72), "", exitUsage}, // revisions
		{script.EDN(t, `0: "incr" nil -> 1; 0: "incr" nil -> 1; 0: "incr" nil -> 2; 0: read 3`), "", exitViolated},
		{script.EDN(t, `0: "incr" 2; 0: "incr" 2; 0: read 4`), "", exitHolds},
	} {
		out, code := stalemate(t, c.text, append([]string{"check", "-"}, strings.Fields(c.flags)...)...)
		if code != c.want || (code == exitViolated && strings.Contains(out, "phantom")) {
			t.Errorf("%s%s: got %d, want %d\n%s", c.text, c.flags, code, c.want, out)
		}
	}
}
