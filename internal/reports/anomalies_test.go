package reports

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// paths are three read paths: one that broke its promise with a stale read, one
// that promises nothing and diverged, and one that broke its promise by diverging.
func paths() *checker.Verdict {
	of := func(promise checker.Level, holds checker.Answer, class checker.Class, kinds ...checker.Kind) *checker.Verdict {
		v := verdicttest.OfReads(verdicts.PathResult{
			Verdict: class, Promise: promise, Kept: holds, Reads: 1, AnomalyCounts: map[checker.Kind]int{},
			Levels: map[checker.Level]checker.Answer{checker.Linearizable: checker.Violated, checker.OrderedLag: checker.Holds, checker.None: checker.Holds},
		})
		if class == checker.ClassDivergent {
			v.Levels[checker.OrderedLag] = checker.Violated
		}
		for _, kind := range kinds {
			v.Anomalies = append(v.Anomalies, checker.Anomaly{Kind: kind, Text: "text"})
			v.AnomalyCounts[kind]++
		}
		return v
	}
	return verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{Verdict: checker.ClassDivergent, Kept: checker.Violated},
		Paths: map[string]*verdicts.PathResult{
			"a": &of(checker.Linearizable, checker.Violated, checker.ClassOrderedLag, "monotonic-reads", "stale", "not-linearizable").PathResult,
			"b": &of(checker.None, checker.Holds, checker.ClassDivergent, "fork", "stale").PathResult,
			"c": &of(checker.OrderedLag, checker.Violated, checker.ClassDivergent, "conflict", "regress", "stuck", "stale").PathResult,
		},
	})
}

func TestTheWorstAnomaliesComeFirst(t *testing.T) {
	v := paths()
	heads := func(text, pattern string) []string {
		var out []string
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
			out = append(out, m[1])
		}
		return out
	}
	var text strings.Builder
	if err := Text(&text, "x", v, TextOptions{Verbose: true}); err != nil {
		t.Fatal(err)
	}
	headings := func(kinds ...string) []string { // each after its path
		for i, x := range kinds {
			path, kind, _ := strings.Cut(x, " ")
			kinds[i] = heading(&finding.Finding{Path: path, Proof: &checker.Anomaly{Kind: checker.Kind(kind)}})
		}
		return kinds
	}
	want := headings("c conflict", "b fork", "c regress", "c stuck", "a monotonic-reads", "a stale", "b stale", "c stale", "a not-linearizable")
	if got := heads(text.String(), `(?m)^([abc]: .*)$`); !slices.Equal(got, want) {
		t.Errorf("the text has %v, want %v", got, want)
	}
	var summary strings.Builder
	if err := Markdown(&summary, []Judged{{Name: "x", Verdict: v, Ruling: (*policy.Policy)(nil).Judge(v, "", time.Now())}}); err != nil {
		t.Fatal(err)
	}
	// Of a path that promises nothing, only a divergence is shown.
	want = headings("c conflict", "b fork", "c regress", "c stuck", "a monotonic-reads")
	want[1] += ", allowed"
	if got := heads(summary.String(), `<summary>([abc]: .*)</summary>`); !slices.Equal(got, want) {
		t.Errorf("the summary has %v, want %v", got, want)
	}
}

func TestAPromiseIsNotColouredAsIfItWereKept(t *testing.T) {
	v := paths()
	v.Paths["d"] = &verdicts.PathResult{Verdict: checker.ClassLinearizable, Promise: checker.Linearizable, Kept: checker.Holds, Reads: 1}
	var text strings.Builder
	if err := Text(&text, "x", v, TextOptions{Color: true}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"a     linearizable  \x1b[31mBROKEN\x1b[0m", "d     linearizable  \x1b[32mheld\x1b[0m    \x1b[32mlinearizable\x1b[0m"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("expected %q in:\n%q", want, &text)
		}
	}
}

func TestAnAnomalyOfSeveralPathsIsShownOnce(t *testing.T) {
	v := paths()
	v.Paths["d"] = v.Paths["a"]
	var text strings.Builder
	if err := Text(&text, "x", v, TextOptions{}); err != nil {
		t.Fatal(err)
	}
	if head := "\na: a client read an older value after a newer one"; strings.Count(text.String(), head) != 1 ||
		strings.Contains(text.String(), "\nd: ") {
		t.Errorf("expected one anomaly of a and d, got:\n%s", &text)
	}
}
