package checker_test

import (
	"encoding/json"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checkAndStore returns the verdict of a story as it is read back from verdict.json.
func checkAndStore(t *testing.T, o checker.Options, story ...string) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, story...), o)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := migrate.ParseVerdict(text, "verdict.json")
	if err != nil {
		t.Fatal(err)
	}
	return stored
}

func TestOnlyAConcurrentWriteExcusesAMissingOne(t *testing.T) {
	const (
		endsWith1       = "20s final-reads; 8: a read x 1; 9: b read x 1"
		proven, unknown = verdicts.LossProven, verdicts.LossUnknown
		suspected       = verdicts.LossSuspected
	)
	for _, c := range []struct {
		name, story          string
		inRealTime, withWeak verdicts.LossStatus
	}{
		{"concurrent writes", "1: a write x 1; 2: b write x 2;" + endsWith1, proven, unknown},
		{"concurrent writes without nodes", "1: write x 1; 2: write x 2; 20s final-reads; 1: read x 1; 2: read x 1", proven, unknown},
		{"one client", "1: a write x 1; 1: b write x 2;" + endsWith1, proven, proven},
		{"one node", "1: a write x 1; 2: a write x 2;" + endsWith1, proven, proven},
		{"the writer had read the winner", "1: a write x 1; 2: b read x 1; 2: b write x 2;" + endsWith1, proven, proven},
		{"the writer had heard of it", "1: a write x 1; 3: a read x 1; 3: a write y 5; 2: b read y 5; 2: b write x 2;" + endsWith1, proven, proven},
		{"a compare-and-set found it", "1: a write x 1; 2: b cas x [1 2];" + endsWith1, proven, proven},
		{"versions order the writes", "1: a write x 1 version=1; 2: b write x 2 version=2; 20s final-reads; a read x 1 version=1; b read x 1 version=1", proven, proven},
		{"a leader orders the writes", "a leads; 1: a write x 1; 2: b write x 2;" + endsWith1, proven, proven},
		{"nothing replaced the write", "1: a write x 1; 20s final-reads; a read x nil; b read x nil", proven, proven},
		{"a loss beside a conflict", "1: a write x 1; 2: b write x 2; 1: a write y 1; 1: a write y 2;" + endsWith1 + "; a read y 1; b read y 1", proven, proven},
		{"an element of a set", "1: a add x 1; 2: b add x 2; 20s final-reads; a read x #{1}; b read x #{1}", proven, proven},
		{"an element of a list", "1: a txn [[:append x 1]]; 2: b txn [[:append x 2]]; 20s final-reads; a txn [[:r x [1]]]; b txn [[:r x [1]]]", proven, proven},
		{"a suspicion of concurrent writes", "1: a write x 1; 2: b write x 2; 20s 1: a read x 1; 30s 2: b read x 1", suspected, unknown},
		{"a suspicion of one client's writes", "1: a write x 1; 1: b write x 2; 20s 1: a read x 1; 30s 2: b read x 1", suspected, suspected},
		{"a stale last read", "1: write x 1; 1: write x 2; 2: read x 1", unknown, unknown},
		{"a stale last read during a fault", "1: write x 1; 1: write x 2; start-kill; 2: read x 1", suspected, unknown},
		{"a stale last read after the writer died", "1: a write x 1; 1: a write x 2; start-kill a; 1s 2: b read x 1; 3s 2: b read x 1", suspected, suspected},
		{"concurrent transactions", "1: txn [[:w x 1]]; 2: txn [[:w x 2]]; 20s 1: txn [[:r x 1]]; 30s 2: txn [[:r x 1]]", suspected, unknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := checkAndStore(t, checker.Options{Promise: checker.None}, c.story)
			for _, level := range []checker.Level{checker.Linearizable, checker.OrderedLag, checker.StrictSerializable, checker.AtMostOnce} {
				if got := v.JudgeLossUnder(level); got.Status != c.inRealTime {
					t.Errorf("under %s: got %+v, want %s", level, got, c.inRealTime)
				}
			}
			for _, level := range []checker.Level{checker.Causal, checker.Sequential, checker.MonotonicReads, checker.Eventual, checker.ReadCommitted} {
				if got := v.JudgeLossUnder(level); got.Status != c.withWeak {
					t.Errorf("under %s: got %+v, want %s", level, got, c.withWeak)
				}
			}
		})
	}
}

func TestAReadIsMatchedWithTheNewestStateThatExplainsIt(t *testing.T) {
	const lagsOnce = "1: a write x 1; 1: a write x 2; 2: b read x 1; 2: b read x 2; final-reads; 2: a read x 2; 2: b read x 2"
	for name, start := range map[string]string{
		"a delete":         "1: a delete key=x; 1: a read x nil; ",
		"a repeated value": "1: a write x 7; 1: a write x 7; 1: a read x 7; ",
	} {
		if got := checkAndStore(t, checker.Options{Promise: checker.OrderedLag}, start+lagsOnce).JudgeLoss(); got.Status != verdicts.LossNone {
			t.Errorf("%s: got %+v, want no loss", name, got)
		}
	}
}

func TestAStaleCacheBesideALinearizablePathIsNoLoss(t *testing.T) {
	// Both leaders write to one database, and each caches only its own writes.
	v := checkAndStore(t, checker.Options{Promise: checker.None},
		"a leads epoch=1; a write x 1; a write y 1; b leads epoch=2; b write y 2; a write x 2; a claims",
		"b read x 2 path=db; b read x 1 path=cache; b write x 3; b read x 3 path=cache",
		"a read y 2 path=db; a read y 1 path=cache; a read y 2 path=cache; b read x 3 path=db; b read y 2 path=db")
	if got := v.JudgeLoss(); got.Status == verdicts.LossSuspected || got.Status == verdicts.LossProven {
		t.Errorf("got %+v with the warnings %q, want no suspicion", got, v.Warnings())
	}
}
