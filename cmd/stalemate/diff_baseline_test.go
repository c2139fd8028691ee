package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDiffWithABaselineOfSeveralRuns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	// save writes the verdict of a history whose one read returns a value after a pause.
	save := func(name, promise, value, readAt string) {
		history := `{"time":1000000,"process":0,"type":"invoke","f":"write","value":1}
{"time":2000000,"process":0,"type":"ok","f":"write","value":1}
{"time":3000000,"process":0,"type":"invoke","f":"write","value":2}
{"time":4000000,"process":0,"type":"ok","f":"write","value":2}
{"time":` + readAt + `000000,"process":1,"type":"invoke","f":"read"}
{"time":` + readAt + `500000,"process":1,"type":"ok","f":"read","value":` + value + `}
`
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if out, code := stalemate(t, history, "check", "-", "--require", promise, "--time-unit", "ns", "--report", "json="+path); code > exitViolated {
			t.Fatalf("exit code %d, %s", code, out)
		}
	}
	save("lag/1.json", "ordered-lag", "1", "14")
	save("lag/2/verdict.json", "ordered-lag", "1", "104")
	save("fresh/1.json", "ordered-lag", "2", "14")
	save("staler.json", "ordered-lag", "1", "504")
	save("phantom.json", "ordered-lag", "7", "14")
	for _, test := range []struct {
		line, want string
		code       int
	}{
		{"lag/1.json lag/2/verdict.json --levels-only=false", "Only staleness got worse", exitViolated},
		{"lag fresh/1.json --levels-only=false", "(baseline: 2 runs)", exitHolds},
		{"lag staler.json --levels-only=false", "10 ms to 100 ms", exitViolated},
		{"lag staler.json --tolerance=400", "the same", exitHolds},
		{"lag staler.json", "the same (baseline: 2 runs)\n", exitHolds},
		{"fresh lag/1.json --levels-only", "unpromised", exitHolds},
		{"lag fresh phantom.json --levels-only", "worse (baseline: 3 runs)", exitViolated},
		{"lag lag/1.json phantom.json --json", `"baseline_runs": 2`, exitViolated},
		// The new run is no part of its own baseline.
		{"lag lag/2/verdict.json --levels-only=false", "worse\n", exitViolated},
		{"lag/1.json phantom.json phantom.json", "worse\n", exitViolated},
		{"fresh fresh/1.json", "found only the new one", exitUsage},
		{"lag staler.json --levels-only --floor=1s", "which --levels-only ignores", exitUsage},
	} {
		args := []string{"diff"}
		for word := range strings.FieldsSeq(test.line) {
			if !strings.HasPrefix(word, "-") {
				word = filepath.Join(dir, word)
			}
			args = append(args, word)
		}
		if out, code := stalemate(t, "", args...); code != test.code || !strings.Contains(out, test.want) {
			t.Errorf("diff %s: exit code %d, want %d and %q in\n%s", test.line, code, test.code, test.want, out)
		}
	}
	if out, code := stalemate(t, "", "diff", t.TempDir(), filepath.Join(dir, "staler.json")); code != exitUsage {
		t.Errorf("an empty baseline: exit code %d, %s", code, out)
	}
}
