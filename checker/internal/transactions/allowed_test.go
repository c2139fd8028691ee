package transactions_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Of two anomalies on different keys, allowing one leaves the other.
func TestAllowedAnomaliesOfTransactionsHideNoOthers(t *testing.T) {
	needs.Declare(t, needs.Slow)
	// Each transaction misses the append of the next, which takes a long search.
	var ring []string
	for n := range 150 {
		ring = append(ring, fmt.Sprintf("txn [[:r %d []] [:append %d 1]]", 100+(n+1)%150, 100+n))
	}
	anomalies := []struct {
		kind   verdicts.Kind
		script string
	}{
		{verdicts.KindWriteSkew, "txn [[:r 1 []] [:append 2 1]]; txn [[:r 2 []] [:append 1 1]]; txn [[:r 1 [1]] [:r 2 [1]]]"},
		{verdicts.KindLostUpdate, "txn [[:r 3 []] [:append 3 1]]; txn [[:r 3 []] [:append 3 2]]; txn [[:r 3 [1 2]]]"},
		{verdicts.KindFracturedRead, "txn [[:append 4 1] [:append 5 1]]; txn [[:r 4 [1]] [:r 5 []]]; txn [[:r 5 [1]]]"},
		{verdicts.KindReadSkew, "txn [[:append 6 1]]; txn [[:r 6 [1]] [:append 7 1]]; txn [[:r 7 [1]] [:r 6 []]]"},
		{verdicts.KindReadCycle, "txn [[:append 8 1] [:r 9 [1]]]; txn [[:append 9 1] [:r 8 [1]]]"},
		{verdicts.KindWriteCycle, "txn [[:append 10 1] [:append 11 1]]; txn [[:append 10 2] [:append 11 2]]; txn [[:r 10 [1 2]] [:r 11 [2 1]]]"},
		{verdicts.KindGarbage, "txn [[:r 12 [1]]]"},
		{verdicts.KindSkew, strings.Join(ring, "; ")},
	}
	var cases []checktest.Case
	for n, a := range anomalies {
		only := checker.Options{Promise: checker.Serializable, Allowed: []checker.Kind{a.kind}}
		cases = append(cases, checktest.Case{checktest.ByOwnClients(a.script), only, "holds"})
		for m, b := range anomalies {
			if m == n || (a.kind == verdicts.KindReadSkew && (b.kind == verdicts.KindLostUpdate || b.kind == verdicts.KindFracturedRead)) {
				continue // those two are kinds of read skew
			}
			both := checker.Options{Promise: checker.Serializable, Allowed: []checker.Kind{a.kind, b.kind}}
			script := checktest.ByOwnClients(a.script, b.script)
			cases = append(cases, checktest.Case{script, only, "violated"}, checktest.Case{script, both, "holds"})
		}
	}
	checktest.CheckScripts(t, cases)
}

func TestAllowedAnomaliesOfRealTimeAndLag(t *testing.T) {
	const (
		stale     = "txn [[:append 1 1]]; txn [[:r 1 []]]; txn [[:r 1 [1]]]"
		fractured = "txn [[:append 4 1] [:append 5 1]]; txn [[:r 4 [1]] [:r 5 []]]; txn [[:r 5 [1]]]"
		goesBack  = "txn [[:append 2 1]]; a txn [[:r 2 [1]]]; a txn [[:r 2 []]]"
	)
	late := checker.Kind(verdicts.KindReadSkew + verdicts.SuffixOfRealTime)
	allow := func(promise checker.Level, kinds ...checker.Kind) checker.Options {
		return checker.Options{Promise: promise, Allowed: kinds}
	}
	checktest.CheckScripts(t, []checktest.Case{
		{checktest.ByOwnClients(stale), allow(checker.Linearizable, late), "holds"},
		{checktest.ByOwnClients(stale), allow(checker.StrictSerializable, verdicts.KindReadSkew), "violated"},
		{checktest.ByOwnClients(stale, fractured), allow(checker.Linearizable, late), "violated"},
		{checktest.ByOwnClients(fractured), allow(checker.OrderedLag, verdicts.KindFracturedRead), "holds"},
		{checktest.ByOwnClients(fractured), allow(checker.ReadAtomic, verdicts.KindFracturedRead), "holds"},
		{checktest.ByOwnClients(goesBack), allow(checker.OrderedLag, verdicts.KindFork), "holds"},
		{checktest.ByOwnClients(goesBack), allow(checker.OrderedLag, late), "violated"},
		{checktest.ByOwnClients(goesBack, fractured), allow(checker.OrderedLag, verdicts.KindFork), "violated"},
	})
}
