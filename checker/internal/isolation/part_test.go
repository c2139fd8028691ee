package isolation_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A history without some of the transactions that only read is judged as if these had never
// been: what they read is not known then, and is no anomaly.
func TestAPartOfAHistoryIsJudgedByItself(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 8))
	changed := 0
	for range tries(t) {
		txns := weakStore(r)
		slices.SortFunc(txns, func(a, b *txn) int { return a.invoked - b.invoked })
		part := record(t, txns, value)
		whole, err := isolation.Check(part, nil)
		if err != nil {
			t.Fatal(err)
		}
		var rest []*txn
		var operations []histories.Operation
		for i, x := range txns {
			if x.writes || r.IntN(2) == 0 {
				rest, operations = append(rest, x), append(operations, part.Operations[i])
			}
		}
		if len(rest) == 0 {
			continue
		}
		part.Operations = operations
		got, err := isolation.Check(part, nil)
		if err != nil {
			t.Fatal(err)
		}
		want, err := isolation.Check(record(t, rest, value), nil)
		if err != nil {
			t.Fatal(err)
		}
		// Cycles are examples: several may be equally short.
		for _, a := range slices.Concat(got.Anomalies, want.Anomalies) {
			if a.Cycle != nil {
				delete(got.Counts, a.Kind)
				delete(want.Counts, a.Kind)
			}
		}
		// Of two incompatible lists of equal length, either may be taken as the order. The
		// further findings depend on that choice, but the levels do not.
		incompatible := got.Counts[verdicts.KindIncompatibleOrder] > 0 && want.Counts[verdicts.KindIncompatibleOrder] > 0
		sameFindings := maps.Equal(got.Counts, want.Counts) && len(got.Stale) == len(want.Stale)
		if !maps.Equal(got.Levels, want.Levels) || got.Lag != want.Lag || !sameFindings && !incompatible {
			t.Fatalf("the part is %v, %v, alone it is %v, %v:\n%s", got.Levels, got.Counts, want.Levels, want.Counts, show(rest))
		}
		if !maps.Equal(got.Levels, whole.Levels) {
			changed++
		}
	}
	if changed == 0 && tries(t) >= 1000 {
		t.Error("no transaction that was left out made a difference")
	}
	t.Log(changed)
}
