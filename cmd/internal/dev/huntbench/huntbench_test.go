package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/policy"
)

func TestOnlyNewFailuresCount(t *testing.T) {
	const (
		known      = `{"what": "not linearizable", "paths": ["sync"], "known": true, "after_ns": 1}`
		noRecovery = `{"what": "no recovery", "after_ns": 2}`
		crash      = `{"what": "a node exits", "after_ns": 3}`
		confirmed  = `{"what": "a node exits", "line": "The current epoch, 5, is older than the last zxid, 7", "after_ns": 1}`
		lost       = `{"what": "lost writes", "after_ns": 4}`
	)
	for findings, want := range map[string]huntResult{
		"":                                    {},
		known:                                 {},
		confirmed:                             {},
		noRecovery:                            {NoRecovery: true},
		lost + "," + crash:                    {Symptom: "a node exits", After: 3},
		known + "," + noRecovery + "," + lost: {Symptom: "lost writes", After: 4, NoRecovery: true},
	} {
		var state hunt.State
		text := `{"covered": {"time_ns": 9, "trials": {"a": 1, "b": 2}, "faults": {"a": 3, "b": 4}}, "findings": [` + findings + `]}`
		if err := json.Unmarshal([]byte(text), &state); err != nil {
			t.Fatal(err)
		}
		want.Searched, want.Trials, want.Faults = 9, 3, 7
		if got := (huntResult{}).withHuntState(&state, subject{excused: isZooKeeper2354}); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", findings, got, want)
		}
	}
}

// tried returns a try of three minutes with a finding after each number of seconds, or none for 0.
func tried(after ...time.Duration) []huntResult {
	var tries []huntResult
	for i, s := range after {
		t := huntResult{Seed: i + 1, Limit: 3 * time.Minute, Searched: 3 * time.Minute}
		if s > 0 {
			t.Symptom, t.After, t.Searched = "lost writes", s*time.Second, s*time.Second
		}
		t.Faults = int(t.Searched.Seconds())
		tries = append(tries, t)
	}
	return tries
}

func TestRows(t *testing.T) {
	for _, c := range []struct {
		group subjectGroup
		tries []huntResult
		want  string
	}{
		{given, nil, "not run |  |  |  |"},
		{given, tried(30, 10, 20), "3/3 | 20 s | 30 s | lost writes |"},
		{given, tried(30, 0, 20), "2/3 | 30 s | missed | lost writes |"},
		{given, tried(0, 10), "1/2 | **missed** | missed | lost writes |"},
		{given, tried(190), "0/1 | **missed** |  | lost writes |"},
		{correct, tried(0, 0), "0/2 | 360 s | 60 |  |"},
		{correct, tried(0, 190), "1/2 | 370 s | 60 | lost writes |"},
	} {
		if got := formatRow(subject{group: c.group, name: "x"}, c.tries); !strings.HasPrefix(got, "| `x` | "+c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestAShortMissIsTriedAgainAndTheLatestTryCounts(t *testing.T) {
	miss, hit := tried(0)[0], tried(10)[0]
	if !miss.coversLimit(3*time.Minute) || miss.coversLimit(time.Hour) || !hit.coversLimit(time.Hour) {
		t.Error("only a miss with a shorter limit needs another try")
	}
	s, file := allSubjects()[0], filepath.Join(t.TempDir(), resultsFile)
	hit.Subject, miss.Subject = s.id(), s.id()
	for _, next := range []huntResult{hit, miss} {
		if err := jsonl.Append(file, next); err != nil {
			t.Fatal(err)
		}
	}
	all, err := readResults(file)
	if got := all.forSubject(s); err != nil || len(got) != 1 || !reflect.DeepEqual(got[0], miss) {
		t.Errorf("got %+v, %v; want only %+v", got, err, miss)
	}
	if got, want := renderTables(allSubjects()[:2], all), "Found: 0 of 2. Not run: 1 of 2."; !strings.Contains(got, want) {
		t.Errorf("%q is not in %s", want, got)
	}
}

func TestTheSummaryCountsMissesAndAlarms(t *testing.T) {
	subjects := []subject{{group: given, name: "a"}, {group: given, name: "b"}, {group: given, name: "not tried"}, {group: correct, name: "c"}}
	all := results{}
	for n, tries := range [][]huntResult{tried(30, 10, 20), tried(0), nil, tried(0, 60)} {
		for _, try := range tries {
			try.Subject = subjects[n].id()
			all.add(try)
		}
	}
	got := renderSummary(subjects, all)
	for _, want := range []string{"| " + given.title + " | 1 of 2 | 20 s |", "| " + correct.title + " | 1 | 4 min | 240 | 1 |"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %s", want, got)
		}
	}
}

func TestPoliciesAreValid(t *testing.T) {
	for _, s := range allSubjects() {
		if s.policy == "" {
			continue
		}
		if _, err := policy.Parse(s.id(), []byte(s.policy)); err != nil {
			t.Error(err)
		}
	}
}

func TestThePageShowsTheResults(t *testing.T) {
	t.Chdir("../../../..")
	all, err := readResults(filepath.Join(published, resultsFile))
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(published, pageFile))
	if err != nil || !strings.Contains(string(page), renderSummary(allSubjects(), all)) {
		t.Errorf(`the page is out of date (%v): run make hunt-bench HUNT="-seeds 0"`, err)
	}
}
