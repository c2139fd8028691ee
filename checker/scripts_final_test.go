package checker_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The weakest isolation level is broken only if every node shows that a committed write is gone.
func TestFinalReadsShowLostTransactions(t *testing.T) {
	const (
		both    = "txn [[:append 1 1] [:append 2 1]] info; "
		written = "a txn [[:w 1 1]]; b txn [[:w 1 2]]; final-reads; 1: a txn [[:r 1 1]]; "
		lost    = "violated, 1 lost-commit, none holds"
		kept    = "holds, no lost-commit, no last lists"
	)
	o := checker.Options{Promise: checker.ReadUncommitted}
	checktest.CheckScripts(t, []checktest.Case{
		{"txn [[:append 1 1]]; txn [[:append 1 2]]; final-reads; txn [[:r 1 [1]]]", o, "violated, last lists, none holds, serializable violated"},
		{"txn [[:append 1 1]]; txn [[:append 1 2]]; final-reads; txn [[:r 1 [1 2]]]", o, kept},
		{"a txn [[:append 1 1]]; b txn [[:append 1 2]]; final-reads; a txn [[:r 1 [1]]]", o, kept},
		{"txn [[:append 1 1] [:append 2 1]]; final-reads; txn [[:r 1 [1]] [:r 2 []]]", o, "violated, last lists"},
		{both + "txn [[:r 1 [1]]]; final-reads; txn [[:r 1 [1]] [:r 2 []]]", o, lost + ", 1 unknown"},
		{both + "txn [[:r 2 [1]]]; final-reads; txn [[:r 1 []] [:r 2 [1]]]", o, lost},
		{both + "txn [[:r 1 [1]]]; final-reads; txn [[:r 1 []]]", o, lost},
		{both + "txn [[:r 1 [1]]]; txn [[:r 1 []]]; final-reads; txn [[:r 1 [1]] [:r 2 [1]]]", o, kept},
		{both + "txn [[:r 1 [1]]]; txn [[:r 1 []]]; final-reads; txn [[:r 1 [1]]]", o, kept},
		{both + "txn [[:append 3 1]]; txn [[:r 3 []]]; final-reads; txn [[:r 1 []] [:r 3 [1]]]", o, kept},
		{written + "2: b txn [[:r 1 1]]", o, lost},
		{written + "2: b txn [[:r 1 2]]", o, "holds, stuck, no lost-commit, ordered-lag violated"},
		{"txn [[:w 1 1]] info; txn [[:w 1 2]]; txn [[:r 1 1]]; 1: txn [[:r 1 2]]; final-reads; txn [[:r 1 1]]; 1: txn [[:r 1 2]]", o, "holds, stuck, no lost-commit"},
	})
}

func TestTransactionsWhoseOrderIsOpenOrOld(t *testing.T) {
	const stuck = "a txn [[:append 1 1]]; final-reads; 1: a txn [[:r 1 [1]]]; 2: b txn [[:r 1 []]]"
	checktest.CheckScripts(t, []checktest.Case{
		{stuck, checker.Options{Promise: checker.OrderedLag}, "violated, 1 stuck"},
		{stuck, checker.Options{Promise: checker.OrderedLag, Allowed: []checker.Kind{verdicts.KindStuck}}, "holds"},
		// Whichever write came last, the read missed half of it.
		{checktest.ByOwnClients("txn [[:w 1 1] [:w 2 1]]; txn [[:w 1 2] [:w 2 2]]; txn [[:r 1 1] [:r 2 2]]"), checker.Options{Promise: checker.ReadAtomic}, "no pass"},
	})
}

func TestFinalReadsOfObjectsMustNotBeOld(t *testing.T) {
	o := checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{"add 1; 1: read 0; final-reads; 1: read 1", o, "holds"},
		{"add 1; final-reads; 1: read 0", o, "violated, 1 stuck"},
		{"add 1; final-reads; 1: read 0", checker.Options{Promise: checker.OrderedLag, Allowed: []checker.Kind{verdicts.KindStuck}}, "holds"},
		{"add 1; final-reads; 1: read []", o, "violated"},
		{"add 1 info; 1: read 1; final-reads; 2: read 0", o, "violated"},
		{"add 1 info; final-reads; 2: read 0", o, "holds"},
		{"add 1; add 1; add 5 fail; 1: read 1", o, "holds"},
		{"read {0 1 1 1}; read {0 1 1 2}; read nil info; transfer {:from 0 :to 1 :amount 1}; read {0 -1 1 3}; read {0 0 1 2}; read {0 0 1 2}", o, "violated, 2 phantom"},
		{"add 1; add 1; 1: read 1", checker.Options{Promise: checker.MonotonicReads, Allowed: []checker.Kind{verdicts.KindStale}}, "undecided"},
		{"write 1 key=1; write 1 key=2; 1: a read 1 key=2; 1: a read nil key=1", o, "violated, fork"},
		{"write 1 key=1; write 1 key=2; 1: a read 1 key=2; 1: a read nil key=1", checker.Options{Promise: checker.OrderedLag, Allowed: []checker.Kind{verdicts.KindFork}}, "holds"},
	})
}

func TestConvergenceOfRegisters(t *testing.T) {
	o := checker.Options{Promise: checker.Eventual}
	checktest.CheckScripts(t, []checktest.Case{
		{"write 1; write 2; final-reads; a read 1; b read 1", o, "holds"},
		{"write 1; write 2; final-reads; a read 1; b read 2", o, "violated, unconverged"},
		{"write 1; write 2 info; final-reads; a read 1; b read 2", o, "undecided"},
		{"write 1; cas [1 2]; final-reads; read 2", o, "holds"},
		{"write 1; cas [3 2] info; final-reads; read 3", o, "violated"},
		{"write 1; final-reads; 1: read 1; 2: read nil fail", o, "undecided"},
		{"write 1; 2: read nil fail; final-reads; 1: read 1", o, "holds"},
		{"write 1; 1: read 1; final-reads", o, "undecided"},
		{"write 1; 1: read 1; final-reads; 2: read 1", o, "holds"}, // clients may leave
		{"write 1; b read 1; final-reads; a read 1", o, "undecided"},
		{"a write 1; final-reads; a read 1; b read nil fail", o, "holds"},
		{"a write 1; b read nil; final-reads; a read 1; b read nil fail", o, "undecided"},
		{"a leads; a write 1; b leads; b write 2; final-reads; b read 2", o, "holds"},
		// Without the event, the last read of each client counts, unless it went on under another number.
		{"1: read nil; write 1; 2: read 1", o, "undecided"},
		{"1: read nil; 1: write 2 info; write 1; 2: read 1", o, "holds"},
	})
}

func TestConvergenceIsUndecidedIfThereAreTooManySums(t *testing.T) {
	needs.Declare(t, needs.Long)
	script := ""
	for n := range 22 {
		script += fmt.Sprintf("add %d info; ", 2<<n)
	}
	checktest.CheckScripts(t, []checktest.Case{{script + "final-reads; read 1", checker.Options{Promise: checker.Eventual}, "undecided"}})
}

func TestWhatALogDecides(t *testing.T) {
	const (
		second = "write 1 key=1 version=1; write 2 info key=1; "
		txn    = "txn [[:append 1 1]] info; txn [[:append 2 1]]; txn [[:r 2 [1]]]"
	)
	for _, c := range []struct {
		script                string
		log                   *histories.Log
		happened, never, open int
		want                  checker.Answer
		kinds                 []checker.Kind
	}{
		{second + "read 2 key=1 version=2", checktest.LoggedAs(t, true, "1 1 1", "1 2 2"), 1, 0, 0, checker.Holds, nil},
		{second + "read 2 key=1 version=3", checktest.LoggedAs(t, true, "1 1 1", "1 2 2"), 1, 0, 0, checker.Violated, nil},
		{second + "read 2 key=1 version=2", checktest.LoggedAs(t, true, "1 1 1", "1 2"), 0, 0, 1, checker.Holds, nil},
		{second + "read 2 key=1 version=2", checktest.LoggedAs(t, false, "1 1 1"), 0, 0, 1, checker.Holds, nil},
		{second + "read 2 key=1 version=2", checktest.LoggedAs(t, true, "1 1 1"), 0, 1, 0, checker.Violated, []checker.Kind{verdicts.KindLogLost}},
		{second + "read 2 key=1", checktest.LoggedAs(t, true, "1 1 1"), 0, 1, 0, checker.Violated, nil},
		{second + "read 1 key=1 version=1", checktest.LoggedAs(t, true, "1 1 1", "9 2 2"), 0, 1, 0, checker.Holds, nil},
		{second + "read 2 key=1 version=2", checktest.LoggedAs(t, false, "1 1 1", "1 3 2"), 0, 0, 1, checker.Violated, []checker.Kind{verdicts.KindLogUnwritten, verdicts.KindLogVersion}},
		{"write 1 info key=1; read 1 key=1", checktest.LoggedAs(t, true, "1 1"), 1, 0, 0, checker.Holds, nil},
		{txn, checktest.LoggedAs(t, true, "1 1", "2 1"), 1, 0, 0, checker.Holds, nil},
		{txn, checktest.LoggedAs(t, true, "1 1 uncertain", "2 1"), 0, 0, 1, checker.Holds, nil},
		{txn, checktest.LoggedAs(t, true, "2 1"), 0, 1, 0, checker.Holds, nil},
	} {
		v, err := checker.CheckWithLog(context.Background(), checktest.Scripted(t, c.script), c.log, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		w := v.WithLog
		var shown []checker.Kind
		for _, a := range w.Anomalies {
			shown = append(shown, a.Kind)
		}
		slices.Sort(shown)
		if v.Kept != checker.Holds || v.Answer() != c.want || w.Happened != c.happened || w.Never != c.never || w.Open != c.open ||
			!slices.Equal(slices.Sorted(maps.Keys(w.AnomalyCounts)), c.kinds) || !slices.Equal(shown, c.kinds) {
			t.Errorf("%s, with %+v:\n%s without the log, and with it %s: %+v", c.script, c.log, v.Kept, v.Answer(), w)
		}
	}
}

// What clients saw stays the headline if it already breaks the promise.
func TestALogDoesNotReplaceAViolation(t *testing.T) {
	for _, script := range []string{
		"write 1 key=1; write 2 key=1; 1: read 1 key=1",
		"write 1 key=1; write 2 key=1; 1: read 1 key=1 path=a; 2: read 2 key=1 path=b",
	} {
		for _, log := range []*histories.Log{nil, checktest.LoggedAs(t, false, "1 1", "1 2", "1 3")} {
			v, err := checker.CheckWithLog(context.Background(), checktest.Scripted(t, script), log, checker.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if v.Answer() != checker.Violated || v.Class != checker.ClassOrderedLag || (v.WithLog == nil) != (log == nil) {
				t.Errorf("%s, with %+v: %s, %s: %s", script, log, v.Answer(), v.Class, v.Reason)
			}
		}
	}
}

func TestAViolationWithOrWithoutTheLogWins(t *testing.T) {
	for _, c := range [][3]checker.Answer{ // without the log, with it, and together
		{checker.Holds, checker.Holds, checker.Holds}, {checker.Holds, checker.Undecided, checker.Holds}, {checker.Holds, checker.Violated, checker.Violated},
		{checker.Undecided, checker.Holds, checker.Holds}, {checker.Undecided, checker.Undecided, checker.Undecided}, {checker.Undecided, checker.Violated, checker.Violated},
		{checker.Violated, checker.Holds, checker.Violated}, {checker.Violated, checker.Undecided, checker.Violated},
	} {
		if got := (verdicttest.OfHistory(verdicts.HistoryResult{PathResult: verdicts.PathResult{Kept: c[0]}, WithLog: &verdicts.WithLog{Kept: c[1]}})).Answer(); got != c[2] {
			t.Errorf("%s, and with the log %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}
