package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhoLedIsInferredFromAnswersAndPolls(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		args        string
		code        int
		says, omits string
	}{
		{"split-brain-then-rejoin.jsonl --require none --max-overlap 6s", exitViolated, "db1 still answered 7100 ms after the first write under db2", "2 failovers"},
		{"split-brain.jsonl --require none --fail-on stale-leader", exitViolated, "(answer-order). To be sure, give each answer the field term", "2 failovers"},
		{"split-brain-on-new-keys.jsonl --max-overlap 1s", exitUsage, "--leader-per cluster", "never changed"},
		{"split-brain-on-new-keys.jsonl", exitHolds, "verdict linearizable", "deposed"},
		{"blames-the-successor.jsonl --require none --fail-on stale-leader", exitUndecided, "nothing shows which was elected last", "the deposed leader db2"},
		{"polls-stuck-broker.csv", exitViolated, "it had been deposed for 54.0 s", "be lost"},
		{"polls-stuck-broker.csv --allow stuck --fail-on divergence", exitUndecided, "b1 looks stuck", "be lost"},
		{"polls-stuck-broker.csv --fail-on stale-leader", exitViolated, "the deposed leader b1 served stale reads of t-0", "assumes"},
		{"polls-stuck-broker.csv --max-overlap 10s", exitViolated, "b1 still answered 54000 ms after", "assumes"},
		{"polled-primary-goes-down.csv", exitHolds, "(down-is-stopped)", "left out"},
		{"old-primary-refuses.jsonl --fail-on stale-leader,untested", exitHolds, "may have been dead", "no read reached"},
		{"untested-without-roles.jsonl --require ordered-lag --fail-on untested", exitUndecided, "give each answer the role", "were not tested"},
		{"converted-with-events.jsonl --require none --fail-on stale-leader", exitViolated, "the deposed leader db1", "assumes"},
	} {
		out, code := stalemate(t, "", strings.Fields("check testdata/roles/"+test.args)...)
		text := strings.Join(strings.Fields(out), " ")
		if code != test.code || !strings.Contains(text, test.says) || strings.Contains(text, test.omits) {
			t.Errorf("%s: got the exit code %d, want %d with %q and without %q:\n%s", test.args, code, test.code, test.says, test.omits, out)
		}
	}
}

func TestAConvertedLogKeepsItsRolesAndGainsNoElections(t *testing.T) {
	t.Parallel()
	converted := filepath.Join(t.TempDir(), "converted.jsonl")
	if out, code := stalemate(t, "", "convert", "testdata/roles/split-brain-then-rejoin.jsonl", "--output", converted); code != exitHolds {
		t.Fatalf("got the exit code %d:\n%s", code, out)
	}
	text, err := os.ReadFile(converted)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(text), `"cluster"`) {
		t.Errorf("got events about leaders:\n%s", text)
	}
	page := filepath.Join(t.TempDir(), "report.html")
	checkLeaders(t, "", converted+" --strict-input --max-overlap 6s --report html="+page, exitViolated, "db1 still answered 7100 ms after")
	if text, err := os.ReadFile(page); err != nil || !strings.Contains(string(text), "is seen to lead the cluster") {
		t.Errorf("the report shows no terms: %v", err)
	}
}
