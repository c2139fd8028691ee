package checker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/isolation"
)

// Of two anomalies on different keys, allowing one leaves the other.
func TestAllowedAnomaliesOfTransactionsHideNoOthers(t *testing.T) {
	// Each transaction misses the append of the next, which takes a long search.
	var ring []string
	for n := range 150 {
		ring = append(ring, fmt.Sprintf("txn [[:r %d []] [:append %d 1]]", 100+(n+1)%150, 100+n))
	}
	anomalies := []struct {
		kind   isolation.Kind
		script string
	}{
		{isolation.WriteSkew, "txn [[:r 1 []] [:append 2 1]]; txn [[:r 2 []] [:append 1 1]]; txn [[:r 1 [1]] [:r 2 [1]]]"},
		{isolation.LostUpdate, "txn [[:r 3 []] [:append 3 1]]; txn [[:r 3 []] [:append 3 2]]; txn [[:r 3 [1 2]]]"},
		{isolation.FracturedRead, "txn [[:append 4 1] [:append 5 1]]; txn [[:r 4 [1]] [:r 5 []]]; txn [[:r 5 [1]]]"},
		{isolation.ReadSkew, "txn [[:append 6 1]]; txn [[:r 6 [1]] [:append 7 1]]; txn [[:r 7 [1]] [:r 6 []]]"},
		{isolation.ReadCycle, "txn [[:append 8 1] [:r 9 [1]]]; txn [[:append 9 1] [:r 8 [1]]]"},
		{isolation.WriteCycle, "txn [[:append 10 1] [:append 11 1]]; txn [[:append 10 2] [:append 11 2]]; txn [[:r 10 [1 2]] [:r 11 [2 1]]]"},
		{isolation.Garbage, "txn [[:r 12 [1]]]"},
		{isolation.Skew, strings.Join(ring, "; ")},
	}
	var cases []scriptCase
	for n, a := range anomalies {
		only := Options{Promise: Serializable, Allowed: []Kind{Kind(a.kind)}}
		cases = append(cases, scriptCase{byOwnClients(a.script), only, "holds"})
		for m, b := range anomalies {
			if m == n || (a.kind == isolation.ReadSkew && (b.kind == isolation.LostUpdate || b.kind == isolation.FracturedRead)) {
				continue // those two are kinds of read skew
			}
			both := Options{Promise: Serializable, Allowed: []Kind{Kind(a.kind), Kind(b.kind)}}
			script := byOwnClients(a.script, b.script)
			cases = append(cases, scriptCase{script, only, "violated"}, scriptCase{script, both, "holds"})
		}
	}
	checkScripts(t, cases)
}

func TestAllowedAnomaliesOfRealTimeAndLag(t *testing.T) {
	const (
		stale     = "txn [[:append 1 1]]; txn [[:r 1 []]]; txn [[:r 1 [1]]]"
		fractured = "txn [[:append 4 1] [:append 5 1]]; txn [[:r 4 [1]] [:r 5 []]]; txn [[:r 5 [1]]]"
		goesBack  = "txn [[:append 2 1]]; a txn [[:r 2 [1]]]; a txn [[:r 2 []]]"
	)
	late := Kind(isolation.ReadSkew + isolation.OfRealtime)
	allow := func(promise Level, kinds ...Kind) Options { return Options{Promise: promise, Allowed: kinds} }
	checkScripts(t, []scriptCase{
		{byOwnClients(stale), allow(Linearizable, late), "holds"},
		{byOwnClients(stale), allow(StrictSerializable, Kind(isolation.ReadSkew)), "violated"},
		{byOwnClients(stale, fractured), allow(Linearizable, late), "violated"},
		{byOwnClients(fractured), allow(OrderedLag, Kind(isolation.FracturedRead)), "holds"},
		{byOwnClients(fractured), allow(ReadAtomic, Kind(isolation.FracturedRead)), "holds"},
		{byOwnClients(goesBack), allow(OrderedLag, KindFork), "holds"},
		{byOwnClients(goesBack), allow(OrderedLag, late), "violated"},
		{byOwnClients(goesBack, fractured), allow(OrderedLag, KindFork), "violated"},
	})
}
