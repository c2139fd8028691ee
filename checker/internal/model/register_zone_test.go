package model

import (
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The last place that has something is the same from whichever guess the search
// begins.
func TestLastWithFindsTheSameFromEveryGuess(t *testing.T) {
	for n := range 40 {
		for have := range n + 1 {
			for guess := -1; guess < n; guess++ {
				if got := LastWith(n, guess, func(i int) bool { return i < have }); got != have-1 {
					t.Fatalf("%d of %d places have it, guess %d: place %d, want %d", have, n, guess, got, have-1)
				}
			}
		}
	}
}

// Every written value is found, and no other, whether values are dense or
// spread over all words.
func TestValuesAreFoundWhereverTheyLie(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 9))
	spreads := map[string]func(i int) histories.Datum{
		"dense":  func(i int) histories.Datum { return histories.Datum(1000 + 8*i) },
		"sparse": func(int) histories.Datum { return histories.Datum(r.Uint64()) },
	}
	for name, value := range spreads {
		values := []histories.Datum{0}
		place := map[histories.Datum]int32{0: 0}
		for i := 1; i <= 3000; i++ {
			v := value(i)
			place[v] = int32(i)
			values = append(values, v)
		}
		var index valueIndex
		if again := index.build(values); again != noPlace {
			t.Fatalf("%s values: that of place %d is said to repeat", name, again)
		}
		if index.dense != (name == "dense") {
			t.Errorf("%s values: dense is %v", name, index.dense)
		}
		for v, want := range place {
			if got := index.Find(v); got != want {
				t.Fatalf("%s value %#x: place %d, want %d", name, v, got, want)
			}
			if got := index.Find(v + 1); got != noPlace && place[v+1] == 0 {
				t.Fatalf("%s value %#x, which is not there: place %d", name, v+1, got)
			}
		}
	}
}

// The run that is taken as a proof is as short as any that conflicts.
func TestShortestRunIsShortest(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 9))
	for range 3000 {
		n := 1 + r.IntN(8)
		stages, extents := make([]int32, n), make([]valueCluster, n)
		for i := range stages {
			stages[i] = int32(i)
			extents[i] = valueCluster{first: 2 * r.Int32N(50), last: 2*r.Int32N(50) + 1}
		}
		zone := valueCluster{first: 2*r.Int32N(25) + 100, last: 2 * r.Int32N(50)}
		zone.first -= 80
		conflicts := func(run []int32) bool {
			before, after := false, false
			for _, s := range run {
				before = before || extents[s].first < zone.last
				after = after || extents[s].last > zone.first
			}
			return before && after
		}
		want := n
		for from := range stages {
			for to := from + 1; to <= n; to++ {
				if conflicts(stages[from:to]) {
					want = min(want, to-from)
				}
			}
		}
		z := &Zones{}
		if got := z.shortestRun(stages, extents, zone); len(got) != want || (conflicts(stages) && !conflicts(got)) {
			t.Fatalf("zone %+v, extents %+v: run %v, want one of %d that conflicts", zone, extents, got, want)
		}
	}
}
