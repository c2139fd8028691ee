package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

// Reads may all have been fine, and writes lost anyway.
func TestAPassLeadsWithLostWrites(t *testing.T) {
	v := &checker.Verdict{
		Verdict: checker.ClassLinearizable, Kept: checker.Holds, Reason: "1 of 9 acknowledged writes is lost; every read saw the newest acknowledged write",
		Paths: map[string]*checker.Verdict{"get": {Verdict: checker.ClassLinearizable, Kept: checker.Holds, Promise: checker.Linearizable}},
		Lost:  &checker.Lost{Writes: 1, Acknowledged: 9},
	}
	var b strings.Builder
	if err := Text(&b, "run", v, TextOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"PASS: run is divergent: 1 of 9 acknowledged writes is lost", "lost writes     1 of 9 acknowledged"} {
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

// A client's cache may contradict others. The text says why that passes.
func TestAPathThatMayContradictOthersIsNamed(t *testing.T) {
	v := &checker.Verdict{
		Verdict: checker.ClassDivergent, Kept: checker.Holds, Reason: "watch: two orders",
		Paths: map[string]*checker.Verdict{
			"get":   {Verdict: checker.ClassOrderedLag, Kept: checker.Holds, Promise: checker.OrderedLag},
			"watch": {Verdict: checker.ClassDivergent, Kept: checker.Holds, Promise: checker.MonotonicReads, Reason: "two orders"},
		},
	}
	var b strings.Builder
	want := "PASS: run is divergent: watch: two orders.  The promises allow this: path watch promised monotonic-reads. To fail on it, use"
	if err := Text(&b, "run", v, TextOptions{}); err != nil || !strings.HasPrefix(strings.ReplaceAll(b.String(), "\n", " "), want) {
		t.Errorf("%v; want %q:\n%s", err, want, b.String())
	}
}
