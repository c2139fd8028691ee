package checker_test

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// Parts of the texts in Facts.NothingTested.
const (
	couldHaveFailed = ""
	lacksWrites     = "has no write"
	lacksSuccess    = "no write was acknowledged or seen"
	lacksSharedKey  = "no key was both written and read"
	lacksLaterRead  = "no read began after a write"
)

func wantNothingTested(t *testing.T, story string, v *checker.Verdict, want string) {
	t.Helper()
	got := v.Facts.NothingTested
	if (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Errorf("%s\ngot %q, want %q", story, got, want)
	}
}

func TestWhetherAHistoryCouldHaveFailed(t *testing.T) {
	t.Parallel()
	const transfer = "transfer {:from 0 :to 1 :amount 1}"
	zero := checker.Options{Default: histories.Int(0)}
	for _, c := range []struct {
		story   string
		options checker.Options
		want    string
	}{
		{story: "write 1; read 1"},
		{story: "write 1; read nil"},
		{story: "read 5; write 1"}, // it has failed
		{story: "read nil; read nil", want: lacksWrites},
		{story: "read 0; read 0", options: zero, want: lacksWrites},
		{story: "write 1 info; read nil; write 2 fail; read nil", want: "(1 failed, 1 of unknown outcome)"},
		{story: "write 1 info; read 0; read 0", options: zero, want: lacksSuccess},
		{story: "write 0; read 0", options: zero, want: "no successful write changed the initial value"},
		{story: "write 1 info; read 1; read 1"},
		{story: "write 1 info; read nil; read 1", want: lacksLaterRead},
		{story: "write x 1; read y nil", want: "(x is written, and y is read)"},
		{story: "write x 1; read y nil; write z 1; read z 1"},
		{story: "read nil; write 1; write 2", want: lacksLaterRead},
		{story: "0s..2s write 1; 1s..3s read 1", want: lacksLaterRead},
		{story: "write 1 version=1; write 2 version=2"},
		{story: "read nil path=a; write 1; read 1 path=b"},
		{story: "read nil path=a; write 1; read 1 path=b", options: checker.Options{Paths: []string{"a"}}, want: lacksLaterRead},

		{story: "cas [0 1]; cas [1 2]", options: zero},
		{story: "0s..2s cas [0 1]; 1s..3s cas [1 2]", options: zero},
		{story: "write 1; cas [1 2]"},
		{story: "write 1 info; cas [1 2]"},
		{story: "cas [0 1]", options: zero, want: lacksLaterRead},
		{story: "cas [1 2] fail; read 0", options: zero, want: lacksSuccess},
		{story: `append "a"; read "a"`},
		{story: `append "a" info; read nil; read nil`, want: lacksSuccess},

		{story: "add 1; read #{1}"},
		{story: "add 1 info; read #{}; read #{}", want: lacksSuccess},
		{story: "add 1 info; read #{1}; read #{1}"},
		{story: "add 1; read 1"},
		{story: "add 1 info; read 0; read 0", want: lacksSuccess},
		{story: "read 0; add 1", want: lacksLaterRead},

		{story: "enqueue 1; dequeue 1"},
		{story: "enqueue 1 info; dequeue 1; dequeue nil"},
		{story: "enqueue 1 info; dequeue nil; dequeue nil", want: lacksSuccess},
		{story: "dequeue nil; enqueue 1", want: lacksLaterRead},
		{story: "dequeue 1", options: checker.Options{Default: histories.List(histories.Int(1), histories.Int(2))}},
		{story: "push a 1; pop b nil", want: lacksSharedKey},

		{story: "1: acquire; 1: release; 2: acquire"},
		{story: "1: acquire; 2: acquire fail; 1: release"},
		{story: "1: acquire; 1: release", want: "no lock was requested again"},
		{story: "1: acquire a nil; 1: release a nil; 2: acquire b nil", want: "no lock was requested again"},
		{story: "0s..2s generate 1; 1s..3s generate 2"},

		{story: "read {0 5 1 5}; " + transfer + "; read {0 4 1 6}"},
		{story: "read {0 5 1 5}; " + transfer + " info; read {0 4 1 6}"},
		{story: "read {0 5 1 5}; " + transfer + " info; read {0 5 1 5}; read {0 5 1 5}", want: lacksSuccess},

		{story: "txn [[:append 1 5]]; txn [[:r 1 [5]]]"},
		{story: "0s..2s txn [[:r 1 []] [:r 2 []]]; 1s..3s txn [[:append 1 5] [:append 2 5]]"},
		{story: "txn [[:append 1 5] [:append 2 5]] info; txn [[:r 1 [5]] [:r 2 [5]]]"},
		{story: "txn [[:append 1 5]] info; txn [[:r 1 []]]", want: lacksSuccess},
		{story: "txn [[:append 1 5] [:r 2 []]]; txn [[:r 2 []]]", want: lacksSharedKey},
		{story: "txn [[:r 1 nil] [:r 2 nil]]; txn [[:w 1 5] [:w 2 5]]", want: lacksLaterRead},
		{story: "txn [[:r 1 nil] [:w 1 5]]", want: lacksLaterRead},
		{story: "txn [[:r 1 nil] [:w 1 5]]; txn [[:r 1 5] [:w 1 6]]"},

		{story: "b1 read t-0 b2/1 version=1; b2 read t-0 b2/1 version=1", options: checker.Options{Model: checker.Leadership, Default: histories.String("b2/1")}},
	} {
		v, err := checker.Check(t.Context(), script.History(t, c.story), c.options)
		if err != nil {
			t.Errorf("%s: %v", c.story, err)
			continue
		}
		wantNothingTested(t, c.story, v, c.want)
	}
}

func TestWithoutRealTimeAnyOtherClientsWriteMayHaveComeFirst(t *testing.T) {
	t.Parallel()
	for story, want := range map[string]string{
		"1: read nil; 1: read nil; 2: write 1":   couldHaveFailed,
		"1: write 1; 1: read 1":                  couldHaveFailed,
		"1: read nil; 1: write 1":                lacksLaterRead,
		"1: write x 1; 1: read y nil":            lacksSharedKey,
		"1: write 1 info; 2: read nil; 2: read ": lacksSuccess,
	} {
		h := checktest.Scripted(t, story)
		h.Notes = []histories.Note{{Code: histories.CodeNoRealTime, Text: "no real time"}}
		v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.Sequential})
		if err != nil {
			t.Fatal(story, err)
		}
		wantNothingTested(t, story, v, want)
	}
}

func TestTheSystemsLogCouldShowALostWrite(t *testing.T) {
	t.Parallel()
	const story = "read 7 nil; write 7 1"
	v, err := checker.CheckWithLog(t.Context(), checktest.Scripted(t, story), checktest.LoggedAs(t, true, "7 1"), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	wantNothingTested(t, story, v, couldHaveFailed)
}

func TestAUsersModelIsTriedToSeeWhichResponsesDependOnItsState(t *testing.T) {
	t.Parallel()
	step := func(state histories.Value, op checker.Op) (histories.Value, bool) {
		switch op.F {
		case "store":
			return op.Input, true
		case "swap":
			return op.Input, !op.Known || op.Output == state
		}
		return state, op.Output == state
	}
	declared := checker.NewModel(checker.Definition[histories.Value]{Name: "declared", Reads: []string{"load"}, Updates: []string{"store", "swap"}, Step: step})
	undeclared := checker.NewModel(checker.Definition[histories.Value]{Name: "undeclared", Updates: []string{"load", "store", "swap"}, Step: step})
	for story, couldFail := range map[string]bool{
		`"store" 1; "load" nil -> 1`:                          true,
		`"swap" 1 -> nil; "swap" 2 -> 1`:                      true,
		`"store" 1 info; "load" nil -> 1; "load" nil -> 1`:    true,
		`"store" 1; "store" 2`:                                false,
		`"load" nil -> nil; "load" nil -> nil`:                false,
		`"load" nil -> nil; "store" 1`:                        false,
		`"store" 1 info; "store" 2 fail; "load" nil -> nil`:   false,
		`"store" x 1; "load" y nil -> nil; "swap" z 1 -> nil`: false,
	} {
		for _, m := range []checker.Model{declared, undeclared} {
			v := checktest.VerdictOf(t, checktest.ByOwnClients(story), checker.Options{Model: m})
			if got := v.Facts.NothingTested; (got == "") != couldFail {
				t.Errorf("%s, model %s: got %q", story, m, got)
			}
		}
	}
}
