package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

// Reads may all have been fine, and writes lost anyway.
func TestLostWritesBreakAPromise(t *testing.T) {
	v := &checker.Verdict{
		Verdict: checker.ClassLinearizable, Kept: checker.Holds, Reason: "1 of 9 acknowledged writes is lost; every read saw the newest acknowledged write",
		Paths: map[string]*checker.Verdict{"get": {Verdict: checker.ClassLinearizable, Kept: checker.Holds}},
		Lost:  &checker.Lost{Writes: 1, Acknowledged: 9},
	}
	var b strings.Builder
	if err := Text(&b, "run", v, TextOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"breaks a promise: 1 of 9 acknowledged writes is lost", "lost writes     1 of 9 acknowledged"} {
		if !strings.Contains(strings.ReplaceAll(b.String(), "\n", " "), want) {
			t.Errorf("it does not say %q:\n%s", want, b.String())
		}
	}
	v.Lost.Writes = 0
	b.Reset()
	if err := Text(&b, "run", v, TextOptions{}); err != nil || !strings.Contains(b.String(), "keeps its promises") {
		t.Errorf("%v without a lost write:\n%s", err, b.String())
	}
}

// A client's cache may contradict others. The system is not called divergent for it.
func TestAPathThatMayContradictOthersIsNamed(t *testing.T) {
	v := &checker.Verdict{
		Verdict: checker.ClassDivergent, Kept: checker.Holds, Reason: "watch: two orders",
		Paths: map[string]*checker.Verdict{
			"get":   {Verdict: checker.ClassOrderedLag, Kept: checker.Holds, Promise: checker.OrderedLag},
			"watch": {Verdict: checker.ClassDivergent, Kept: checker.Holds, Promise: checker.MonotonicReads, Reason: "two orders"},
		},
	}
	var b strings.Builder
	want := "PASS: run keeps its promises, since the divergent path watch promised only monotonic-reads."
	if err := Text(&b, "run", v, TextOptions{}); err != nil || !strings.HasPrefix(strings.ReplaceAll(b.String(), "\n", " "), want) {
		t.Errorf("%v; want %q:\n%s", err, want, b.String())
	}
}

func TestTheHeadlineNamesAllPathsTogetherOnlyIfTheyShowMore(t *testing.T) {
	broken := func(reason string) *checker.Verdict {
		return &checker.Verdict{Verdict: checker.ClassDivergent, Promise: checker.OrderedLag, Kept: checker.Violated, Reason: reason}
	}
	for reason, named := range map[string]bool{"a fork": false, "a cycle": true} {
		v := broken("a fork")
		v.Paths = map[string]*checker.Verdict{"any": broken("a fork"), checker.Together: broken(reason)}
		if got := verdictSentence(v); !strings.Contains(got, "path any") || strings.Contains(got, "path together") != named {
			t.Errorf("together they show %s: %s", reason, got)
		}
	}
}

func TestTheHeadlineGivesEachReasonOnce(t *testing.T) {
	broken := func(reason string) *checker.Verdict {
		return &checker.Verdict{Verdict: checker.ClassDivergent, Promise: checker.OrderedLag, Kept: checker.Violated, Reason: reason,
			Levels: map[checker.Level]checker.Answer{checker.OrderedLag: checker.Violated}}
	}
	v := broken("a fork")
	v.Paths = map[string]*checker.Verdict{"a": broken("a fork"), "b": broken("a cycle"), "c": broken("a fork")}
	want := "divergent and breaks a promise: path a promised ordered-lag, path c promised ordered-lag, but each is divergent: a fork; " +
		"path b promised ordered-lag but is divergent: a cycle"
	if got := verdictSentence(v); got != want {
		t.Errorf("got %s", got)
	}
}
