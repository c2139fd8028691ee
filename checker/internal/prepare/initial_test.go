package prepare_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestWhatTheOptionsStateIsNotDropped(t *testing.T) {
	five := checker.Options{Default: histories.Int(5)}
	initialOf := func(key histories.Value) checker.Options {
		return checker.Options{Initial: map[histories.Value]histories.Value{key: histories.Int(5)}}
	}
	promiseOf := func(path string) checker.Options {
		return checker.Options{Promise: checker.OrderedLag, Promises: map[string]checker.Level{path: checker.Linearizable}}
	}
	const stale = "write 1; write 2; 1: read 1 path=quorum"
	checktest.CheckScripts(t, []checktest.Case{
		{Script: "read nil; write 7; read 7", Options: five, Want: "violated"},
		{Script: "read nil; write 7; read 7", Options: checker.Options{Default: histories.Int(0)}, Want: "violated"},
		{Script: "read 5 key=1; read nil key=2; write 7 key=2; read 7 key=2", Options: five, Want: "violated"},
		{Script: "read 5; write 7; read 7", Options: five, Want: "holds"},
		{Script: "read nil info; write 7; read 7", Options: five, Want: "holds"},
		{Script: "read nil; write 7; read 7", Options: checker.Options{Default: histories.String("")}, Want: "holds"},

		{Script: "read nil key=1; write 7 key=1; read 7 key=1", Options: initialOf(histories.Int(1)), Want: "violated"},
		{Script: "read nil key=1; write 7 key=1; read 7 key=1", Options: initialOf(histories.String("1")), Want: "refused: spell them alike"},
		{Script: "read nil key=1; write 7 key=1; read 7 key=1", Options: initialOf(histories.Int(2)), Want: "holds"},

		{Script: stale, Options: promiseOf("quorum"), Want: "violated"},
		{Script: stale, Options: promiseOf("quorom"), Want: "refused: quorum"},
		{Script: stale, Options: promiseOf("leader"), Want: "holds"},
	})
}

func TestOnlyTheInitialValueOfKnossosIgnoresReadsOfNil(t *testing.T) {
	for _, c := range []struct {
		steps   string
		initial int64
		want    checker.Answer
	}{
		{"read nil; write 7; read 7", 0, checker.Holds},
		{"write 7; read nil; read 7", 0, checker.Holds},
		{"write 7; read 7; read nil", 0, checker.Undecided},
		{"write 7 key=1; read 7 key=1; read nil key=2", 0, checker.Undecided},
		{"read nil; write 7; read 7", 5, checker.Violated},
		{"write 7; read nil; read 7", 5, checker.Violated},
	} {
		h := checktest.Scripted(t, c.steps)
		h.NilMayBeUnknown = true
		v, err := checker.Check(t.Context(), h, checker.Options{Default: histories.Int(c.initial)})
		if err != nil {
			t.Fatal(err)
		}
		if v.Answer() != c.want {
			t.Errorf("%s, with the initial value %d: %s, want %s", c.steps, c.initial, v.Answer(), c.want)
		}
	}
}
