package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/formatstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

func TestAnUnusedColumnIsNamed(t *testing.T) {
	t.Parallel()
	const text = "client,op,key,value,start_ms,end_ms,zone\n1,put,k,1,0,5,a\n1,put,k,2,10,15,a\n2,get,k,2,20,25,a\n"
	if out, code := stalemate(t, text, "check", "-"); code != exitHolds || !strings.Contains(out, "ignored fields: zone") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	if out, code := stalemate(t, text, "check", "-", "--strict-input"); code != exitUsage || !strings.Contains(out, "the field zone") {
		t.Errorf("exit code %d with strict input:\n%s", code, out)
	}
}

func TestEveryChoiceInASavedMappingSettlesItsQuestion(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	commentedChoice := regexp.MustCompile(`(\n#[a-z].*)+`)
	followed := 0
	for seed := range uint64(100 + scale.Count(t, 400)) {
		text := formatstest.Obscure(seed / 2).Text
		if seed%2 == 0 {
			text = formatstest.New(seed).Text
		}
		file := filepath.Join(t.TempDir(), "mapping.yaml")
		stalemate(t, text, "check", "-", "--save-mapping", file)
		saved, _ := os.ReadFile(file)
		for _, choice := range commentedChoice.FindAllString(string(saved), -1) {
			edited := strings.Replace(string(saved), choice, strings.ReplaceAll(choice, "\n#", "\n"), 1)
			if err := os.WriteFile(file, []byte(edited), 0o666); err != nil {
				t.Fatal(err)
			}
			next := filepath.Join(t.TempDir(), "next.yaml")
			out, code := stalemate(t, text, "check", "-", "--mapping", file, "--save-mapping", next)
			remaining, _ := os.ReadFile(next)
			if code != exitHolds || strings.Contains(string(remaining), choice) {
				t.Errorf("seed %d:\n%s%s%s%s", seed, text, edited, out, remaining)
			}
			followed++
		}
	}
	if followed == 0 {
		t.Error("no question was open")
	}
}

func TestNothingIsIgnoredInOurOwnHistories(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	stalemate(t, "", "run", "kraft", "--time", "10s", "--store", store)
	for _, name := range append(storedInRepository(t, "*/history.jsonl"), filepath.Join(store, "latest", "history.jsonl")) {
		if out, code := stalemate(t, "", "check", name, "--strict-input"); code == exitUsage || strings.Contains(out, "ignored") {
			t.Errorf("%s: exit code %d:\n%s", name, code, out)
		}
	}
}

func TestRealTimeIsNotMadeUp(t *testing.T) {
	t.Parallel()
	const fresh = "client,op,value\n0,put,1\n0,put,2\n1,get,2\n"
	policy := func(level string) string { return "--policy " + policyFile(t, `require: {"*": {"*": `+level+`}}`) }
	for flags, want := range map[string]int{
		"--require causal":                      exitHolds,
		policy("sequential"):                    exitHolds,
		policy("linearizable"):                  exitUndecided,
		policy("ordered-lag"):                   exitUndecided,
		"":                                      exitUsage,
		"--require causal --max-staleness 1s":   exitUsage,
		"--require causal --fail-on divergence": exitUsage,
	} {
		for _, text := range []string{fresh, fresh + "2,get,1\n"} {
			if out, code := stalemate(t, text, strings.Fields("check - "+flags)...); code != want {
				t.Errorf("%s%s: exit code %d, want %d:\n%s", text, flags, code, want, out)
			}
		}
	}
}
