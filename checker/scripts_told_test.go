package checker_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/ownlog"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestOptionsAndOddHistories(t *testing.T) {
	const twoPaths = "write 1; write 2; 1: read 2 path=a; 2: read 1 path=b"
	twins, err := histories.ParseEDN(`{1 0, "1" 0}`)
	if err != nil {
		t.Fatal(err)
	}
	checktest.CheckScripts(t, []checktest.Case{
		{"write 1; read 1", checker.Options{Engine: "none", Allowed: []checker.Kind{verdicts.KindStale}}, "refused: engine"},
		{twoPaths, checker.Options{Engine: "none"}, "refused: engine"},
		{twoPaths, checker.Options{Paths: []string{"a", "b"}}, "violated, no path a, 2 reads"},
		{"add 1 -> 5; read [1]", checker.Options{}, "holds, model set"},
		{"write 1; read 1", checker.Options{Default: twins}, "holds"}, // a value, and not a map of keys
		{"start-kill a; stop-kill a; start-pause b; write 1; read 1", checker.Options{}, "holds, 1 healed"},
		{"write 1 key=1; write 2 fail key=2; final-reads; read 1 key=1", checker.Options{Promise: checker.Eventual}, "holds"},
		{"add 1; final-reads; read 3", checker.Options{Promise: checker.Eventual}, "violated, says additions make 1, no says of the others"},
		{"add 1; add 1 info; final-reads; read 3", checker.Options{Promise: checker.Eventual}, "violated, says no choice of the others"},
		{"add 1" + strings.Repeat("; read [1 1]", 4), checker.Options{}, "violated, 4 duplicate-elements, 3 duplicate-elements shown"},
		// A sum that may overflow is not searched.
		{"add 9223372036854775807 key=1; add 1 key=1; read 7 key=1; add 1 key=2; read 0 key=2", checker.Options{Promise: checker.OrderedLag}, "undecided"},
		{"enqueue 1; enqueue 2; enqueue 3; dequeue 1; dequeue 3; dequeue 2; drain []", checker.Options{}, "holds, 1 overtaken"},
	})
	if _, err := checker.Check(t.Context(), checktest.Scripted(t, "read nil fail"), checker.Options{Model: checker.Register}); err == nil || err.Error() != checker.ErrNothingChecked.Error() {
		t.Errorf("without any answer, got the error %v", err)
	}
	h := checktest.Scripted(t, "write 1; read 1")
	h.Notes = []verdicts.Note{{Code: verdicts.CodeOther, Text: "odd"}}
	if v, err := checker.Check(t.Context(), h, checker.Options{}); err != nil || !slices.Contains(v.Warnings(), "odd") {
		t.Errorf("the warning of the history is missing from %+v, %v", v, err)
	}
}

func TestTheFirstValueMayBeOneThatASwapExpected(t *testing.T) {
	got := checker.FirstValues(checktest.Scripted(t, "cas [5 1] key=1; read 6 key=2; write 1 key=2"))
	if len(got) != 2 || got[histories.Int(1)] != histories.Int(5) || got[histories.Int(2)] != histories.Int(6) {
		t.Errorf("got %v, want 5 and 6", got)
	}
}

func TestWhatIsToldOfTransactions(t *testing.T) {
	const (
		fresh = "txn [[:append 1 1]]; txn [[:r 1 [1]]]"
		stale = "txn [[:append 1 1]]; 1: txn [[:r 1 []]]; 1: txn [[:r 1 [1]]]"
		stuck = "a txn [[:append 1 1]]; final-reads; a txn [[:r 1 [1]]]"
		old   = "; 2: b txn [[:r 1 []]]"
		two   = "txn [[:w 1 1]] lasts=15ms; 1: txn [[:w 1 2]]; final-reads; "
	)
	weak, lag := checker.Options{Promise: checker.ReadUncommitted}, checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{fresh, checker.Options{}, "holds, says one order of all transactions, strongest [strict-serializable], no warning maybe-lost"},
		{"txn [[:append 1 1 7]]; txn [[:r 1 [1] 7]]", checker.Options{}, "holds, versions unused"},
		{"txn [[:append 1 1]]; txn [[:r 1 [1]] [:append 1 2]] path=a", checker.Options{}, "holds, paths a"},
		{stale, checker.Options{}, "violated, says 1 of 2 reads stale, no episode contradiction"},
		{stale, checker.Options{Promises: map[string]checker.Level{"a": checker.OrderedLag}}, "holds"},
		{"txn [[:append 1 1]]; txn [[:r 1 [1 7]]]", checker.Options{}, "violated, episode contradiction"},
		{stuck + old, weak, "holds, warning maybe-lost, says read an old state of 1"},
		{stuck + strings.Repeat(old, 4), lag, "violated, 4 stuck, 3 stuck shown, no warning maybe-lost"},
		{two + "txn [[:r 1 1]]; 1: txn [[:r 1 2]]", lag, "violated, says one of them is old"},
		{two + "txn [[:r 1 1] [:r 1 2]]", weak, "holds, no lost-commit"},
		{"txn [[:w 1 1]]; txn [[:w 1 2]]; 1: txn [[:r 1 1]]; final-reads; txn [[:r 1 1]]", weak, "violated, 1 lost-commit"},
		{"txn [[:w 1 1]]; txn [[:w 1 2]] info; txn [[:w 2 1]]; 1: txn [[:r 2 nil]]; final-reads; txn [[:r 1 2]]", weak, "holds, no lost-commit"},
		{
			"txn [[:w 1 1] [:w 2 1] [:w 3 1] [:w 4 1]]; final-reads; txn [[:r 1 nil] [:r 2 nil] [:r 3 nil] [:r 4 nil]]",
			weak, "violated, 4 lost-commit, 3 lost-commit shown",
		},
		// What the next transaction appends says nothing about one of unknown outcome.
		{"txn [[:append 1 1]] info; txn [[:append 1 2]] fail; txn [[:r 1 [1]]]; txn [[:r 1 []]]; final-reads; txn [[:r 1 [1]]]", weak, "holds, no lost-commit"},
		{"txn [[:append 1 1]] info; txn [[:append 2 1]]; txn [[:r 1 [1]]]; final-reads; txn [[:r 1 []] [:r 2 [1]]]", weak, "holds, no lost-commit"},
	})
}

func TestTransactionsThatRunOutOfTimeSaySo(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	v, err := checker.Check(ctx, checktest.Scripted(t, "txn [[:append 1 1]]; txn [[:r 1 [1]]]"), checker.Options{})
	if err != nil || v.Kept != checker.Undecided || v.WhyUndecided()[0].Code != verdicts.CodeSearchLimit {
		t.Errorf("got %+v, %v", v, err)
	}
}

// The append of 2 may have taken effect after the last lists were read.
func TestLastListsAreUncertainOfWhatALongReadSaw(t *testing.T) {
	log := ownlog.LastLists(checktest.Scripted(t, "txn [[:append 1 1]]; txn [[:append 1 2]] info; 1: txn [[:r 1 [1 2]]] lasts=25ms; final-reads; txn [[:r 1 [1]]]"))
	if want := checktest.LoggedAs(t, true, "1 1", "1 2 uncertain"); !slices.Equal(log.Writes, want.Writes) {
		t.Errorf("got %+v, want %+v", log.Writes, want.Writes)
	}
}

func TestWhatIsToldOfMessages(t *testing.T) {
	const (
		sent  = "send [[:send 1 5]] -> [[:send 1 [0 5]]]; "
		poll  = "1: poll [[:poll]] -> [[:poll {1 [[0 5]]}]]"
		six   = "send [[:send 1 6]] -> [[:send 1 [1 6]]]; "
		next  = "2: poll [[:poll]] -> [[:poll {1 [[1 6]]}]]"
		again = "; 1: poll [[:poll]] -> [[:poll {1 [[1 5]]}]]"
	)
	checktest.CheckScripts(t, []checktest.Case{
		{sent + poll + "; " + poll, checker.Options{}, "violated, says (nonmonotonic-poll), no says is broken"},
		{sent + poll + "; " + poll + "; " + poll, checker.Options{}, "violated, says 2 times)"},
		{sent + poll + "; " + poll, checker.Options{Promise: checker.AtLeastOnce}, "holds, says at-most-once is broken: a consumer went back"},
		{sent + poll + again, checker.Options{}, "violated, says and client 1 polled 5 at offset 1 of log 1 at 0.021 s; it was sent once, no says through"},
		{poll + "; " + sent + next, checker.Options{}, "violated, says which no client had sent, says and only later client 0 sent 5"},
		{poll + " node=n; " + six + next, checker.Options{}, "violated, says of log 1 through n, says which no client had sent"},
		{"send [[:send 1 5]] fail; " + six + poll + "; " + next, checker.Options{}, "violated, says which failed"},
		{sent + poll + "; poll [[:poll]] -> [[:poll {1 [[1 7]]}]] info", checker.Options{}, "violated, says polled 7 at offset 1 of log 1 after 0.020 s"},
		{sent + six + poll + "; 2: assign [1] seek-to-beginning?=true; " + next, checker.Options{}, "violated, says went to the beginning"},
		{
			sent + "start-kill a; stop-kill a; 3: send [[:send 1 6]] -> [[:send 1 [0 6]]]; poll [[:poll]] -> [[:poll {1 [[0 6]]}]]",
			checker.Options{}, "violated, says 0.001 s at offset 0; fault meanwhile: kill",
		},
	})
	var rows []string
	for _, w := range checktest.VerdictOf(t, sent+poll+again, checker.Options{}).Anomalies[0].Witness {
		if w.Version != nil {
			rows = append(rows, fmt.Sprint(w.F, " at ", *w.Version))
		}
	}
	if want := []string{"send at 0", "poll at 0", "poll at 1"}; !slices.Equal(rows, want) {
		t.Errorf("the proof of a duplicate is %q, want %q", rows, want)
	}
}

func TestWhatIsToldOfCoordination(t *testing.T) {
	const (
		created = `create {:name "a"} -> {:zxid 1}; `
		watched = `read {:zxid 0 :session "w"}; ` + created + `read {:zxid 1 :children ["a"] :session "w" :notified true}`
	)
	checktest.CheckScripts(t, []checktest.Case{
		{watched, checker.Options{}, "holds, says 1 watch that fired"},
		{created + `read {:zxid 1 :children ["a" "b"]}`, checker.Options{}, "violated, episode contradiction, says (phantom)"},
	})
}

func TestStaleReadsByNodeAndKey(t *testing.T) {
	one := verdicts.Spread{P50: 1, P99: 1, Max: 1}
	for _, c := range []struct {
		script      string
		nodes, keys []verdicts.Share
	}{
		{"write 1; read nil", nil, nil},
		// The first read begins as the write ends.
		{"write 1 lasts=10ms; a read nil; a read 1", []verdicts.Share{{Name: "a", Reads: 2, StaleReads: 1, StalenessMS: verdicts.Spread{}, VersionsBehind: one}}, nil},
		{
			"w write 1 key=1; a read nil key=1; a read nil key=2",
			[]verdicts.Share{{Name: "a", Reads: 2, StaleReads: 1, StalenessMS: verdicts.Spread{P50: 9, P99: 9, Max: 9}, VersionsBehind: one}},
			[]verdicts.Share{{Name: "1", Reads: 1, StaleReads: 1, StalenessMS: verdicts.Spread{P50: 9, P99: 9, Max: 9}, VersionsBehind: one}},
		},
	} {
		if v := checktest.VerdictOf(t, c.script, checker.Options{}); !slices.Equal(v.Nodes, c.nodes) || !slices.Equal(v.Keys, c.keys) || v.Untimed > 0 {
			t.Errorf("%s: nodes %+v, keys %+v, %d without a time", c.script, v.Nodes, v.Keys, v.Untimed)
		}
	}

}
