package reports

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// paths are three read paths: one that broke its promise with a stale read, one
// that promises nothing and diverged, and one that broke its promise by diverging.
func paths() *verdicts.Verdict {
	of := func(promise verdicts.Level, holds verdicts.Answer, class verdicts.Class, kinds ...verdicts.Kind) *verdicts.Verdict {
		v := verdicttest.OfReads(verdicts.PathResult{
			Class: class, Promise: promise, Kept: holds, Reads: 1, AnomalyCounts: map[verdicts.Kind]int{},
			Levels: map[verdicts.Level]verdicts.Answer{verdicts.Linearizable: verdicts.Violated, verdicts.OrderedLag: verdicts.Holds, verdicts.None: verdicts.Holds},
		})
		if class == verdicts.ClassDivergent {
			v.Levels[verdicts.OrderedLag] = verdicts.Violated
		}
		for _, kind := range kinds {
			v.Anomalies = append(v.Anomalies, verdicts.Anomaly{Kind: kind, Text: "text"})
			v.AnomalyCounts[kind]++
		}
		return v
	}
	return verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{Class: verdicts.ClassDivergent, Kept: verdicts.Violated},
		Paths: map[string]*verdicts.PathResult{
			"a": &of(verdicts.Linearizable, verdicts.Violated, verdicts.ClassOrderedLag, "monotonic-reads", "stale", "not-linearizable").PathResult,
			"b": &of(verdicts.None, verdicts.Holds, verdicts.ClassDivergent, "fork", "stale").PathResult,
			"c": &of(verdicts.OrderedLag, verdicts.Violated, verdicts.ClassDivergent, "conflict", "regress", "stuck", "stale").PathResult,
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
			kinds[i] = heading(&finding.Finding{Path: path, Proof: &verdicts.Anomaly{Kind: verdicts.Kind(kind)}}, nil)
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
	if screen, _, _ := strings.Cut(summary.String(), "<details>"); !strings.Contains(screen, want[0]) {
		t.Errorf("the summary does not begin with %q:\n%s", want[0], screen)
	}
	want = want[1:]
	want[0] += ", allowed"
	if got := heads(summary.String(), `<summary>([abc]: .*)</summary>`); !slices.Equal(got, want) {
		t.Errorf("the summary has %v, want %v", got, want)
	}
}

func TestAPromiseIsNotColouredAsIfItWereKept(t *testing.T) {
	v := paths()
	v.Paths["d"] = &verdicts.PathResult{Class: verdicts.ClassLinearizable, Promise: verdicts.Linearizable, Kept: verdicts.Holds, Reads: 1}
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
