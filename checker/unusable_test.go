package checker_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestASuccessfulOperationMustHaveItsResult(t *testing.T) {
	t.Parallel()
	const (
		unusable = "undecided, doubt unusable-record"
		lists    = "txn [[:append 1 5]]; txn [[:r 1 nil]] -> [[:r 1 [5]]]; "
		log      = `send [[:send 1 5]] -> [[:send 1 [0 5]]]; poll [[:poll]] -> [[:poll {1 [[0 5]]}]]; `
		ids      = "generate nil -> 1; generate nil -> 2; generate nil -> "
	)
	fenced := checker.Options{Model: checker.FencedLock}
	checktest.CheckScripts(t, []checktest.Case{
		{Script: lists + "txn [[:r 1 nil]] -> nil", Want: unusable + ", says event 4"},
		{Script: lists + "txn [[:r 1 nil]] -> {}", Want: unusable},
		{Script: lists + "txn [[:append 1 6]] -> nil", Want: "holds"},
		{Script: lists + "txn [[:r 1 nil]] info", Want: "holds"},
		// The append counts, although the read beside it has no result.
		{Script: lists + "txn [[:r 1 nil] [:append 1 6]] -> nil; txn [[:r 1 [5]]]", Want: "violated"},
		{Script: "txn [[:w 1 5]]; txn [[:r 1 5]]; txn [[:r 1 nil]] -> nil", Want: unusable},
		{Script: "txn [[:w 1 5]]; txn [[:w 1 5]]; txn [[:r 1 5]]; txn [[:r 1 nil]] -> nil", Want: unusable},
		{Script: log + "poll [[:poll]] -> nil", Want: unusable},
		{Script: log + "poll [[:poll]] -> [[:poll {}]]", Want: "holds"},
		{Script: "enqueue 1; dequeue 1; drain nil", Want: unusable},
		{Script: "enqueue 1; dequeue 1; drain nil -> []", Want: "holds"},
		{Script: "enqueue 1; enqueue 2; dequeue 1; drain nil", Want: "undecided"},
		{Script: "enqueue 1; dequeue 1; dequeue nil", Want: "holds"},
		{Script: ids + "nil", Want: unusable},
		{Script: ids + `""`, Want: unusable},
		{Script: ids + `"<html>"`, Want: unusable},
		{Script: ids + "{:error 1}", Want: unusable},
		{Script: ids + `"3f"`, Want: "holds"},
		{Script: ids + "nil; generate nil -> 1", Want: "violated"},
		{Script: `generate nil -> "x"; generate nil -> "y"; generate nil -> 3`, Want: "holds"},
		{Script: "generate nil -> [1 1]; generate nil -> [1 2]", Want: "holds"},
		{Script: `add 1; read 1; read "busy"`, Want: unusable},
		{Script: "read nil; add 1; read 1", Want: "holds"},
		{Script: "add-and-get 1 -> 1; add-and-get 1 -> nil; read 2", Want: unusable},
		{Script: "add-and-get 1 -> 1; add-and-get 1 -> nil; read 1", Want: "violated"},
		{Script: `add 1; read [1]; read "busy"`, Want: unusable},
		{Script: "transfer {:from 1 :to 2 :amount 1}; read {1 0 2 1}; read {1 0 2 1}; read nil", Want: unusable},
		{Script: "acquire nil -> 1; acquire nil; acquire nil -> 3", Options: fenced, Want: unusable},
		{Script: "acquire nil -> 3; acquire nil; acquire nil -> 1", Options: fenced, Want: "violated"},
		{Script: `enqueue 1; dequeue 1; dequeue "busy"`, Options: checker.Options{Model: checker.PriorityQueue}, Want: unusable},
	})
}

func TestATimeOfZeroAmongUnixTimesWithholdsAPass(t *testing.T) {
	t.Parallel()
	unixTime := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	for _, c := range []struct {
		story   string
		isMoved func(position int32) bool
		want    checker.Answer
	}{
		{"write 1; read 1; read 1", func(int32) bool { return true }, checker.Holds},
		{"write 1; read 1; read 1", func(position int32) bool { return position > 0 }, checker.Undecided},
		{"read 1; write 1; read 1", func(position int32) bool { return position > 1 }, checker.Undecided},
		{"write 1; write 2; read 1", func(position int32) bool { return position > 0 }, checker.Violated},
	} {
		h := checktest.Scripted(t, c.story)
		for i := range h.Operations {
			op := &h.Operations[i]
			if c.isMoved(op.Invoked) {
				op.Call += unixTime
			}
			if c.isMoved(op.Completed) {
				op.Return += unixTime
			}
		}
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Kept != c.want || v.Warns(histories.CodeUnusableRecord) == (c.want == checker.Holds) {
			t.Errorf("%s: got %s with %v, want %s", c.story, v.Kept, v.Notes, c.want)
		}
	}
}

// oneLineEach makes a history look like a log with one line for each operation.
type oneLineEach struct{}

func (oneLineEach) Of(invoked int32) histories.Origin {
	return histories.Origin{Line: int(invoked)/2 + 1}
}

func TestTheValueOfAnAcquireInALogMayBeAToken(t *testing.T) {
	t.Parallel()
	for story, asks := range map[string]bool{
		"acquire 6 -> 6; release 6; acquire 4 -> 4":                                  true,
		"acquire 4 -> 4; release 4; acquire 6 -> 6":                                  false,
		"acquire 30 -> 30; release 30; acquire 30 -> 30":                             false,
		"acquire 0 -> 0; release 0; 1: acquire 1 -> 1; 1: release 1; acquire 0 -> 0": false, // these name the clients
	} {
		h := checktest.Scripted(t, story)
		h.Origins = oneLineEach{}
		_, err := checker.Check(t.Context(), h, checker.Options{})
		if (err != nil) != asks || (asks && !strings.Contains(err.Error(), "--model fenced-lock")) {
			t.Errorf("%s: got the error %v", story, err)
		}
	}
}

func TestSomeLockMustChangeHands(t *testing.T) {
	t.Parallel()
	const before = `{"time":0,"process":"cluster","type":"info","f":"members","value":["a","b"],"role":"instance"}
{"time":1000000000,"process":"cluster","type":"info","f":"leads","node":"a","key":"x"}
{"time":2000000000,"process":"cluster","type":"info","f":"leads","node":"b","key":"y"}
{"time":3000000000,"process":"cluster","type":"info","f":"resigns","node":"a","key":"x"}
`
	const takeover = `{"time":4000000000,"process":"cluster","type":"info","f":"leads","node":"b","key":"x"}` + "\n"
	for text, want := range map[string]checker.Answer{before: checker.Undecided, before + takeover: checker.Holds} {
		if v := checktest.CheckJSONL(t, text, nil, checker.Options{}); v.Kept != want {
			t.Errorf("got %s (%s), want %s for\n%s", v.Kept, v.Reason, want, text)
		}
	}
}
