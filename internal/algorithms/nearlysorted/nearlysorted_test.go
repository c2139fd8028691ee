package nearlysorted

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSortIsStableAndGivesUpOnDisorder(t *testing.T) {
	type element struct{ key, position int64 }
	byKey := func(a, b element) int { return cmp.Compare(a.key, b.key) }
	for spread, wantsSorted := range map[int64]bool{1: true, 20: true, 5000: false} {
		random := rand.New(rand.NewPCG(1, 2))
		var list []element
		for i := range int64(2000) {
			list = append(list, element{i/2 + random.Int64N(spread), i})
		}
		want := slices.SortedStableFunc(slices.Values(list), byKey)
		isSorted := Sort(list, func(e element) int64 { return e.key })
		if !isSorted {
			slices.SortStableFunc(list, byKey)
		}
		if isSorted != wantsSorted || !slices.Equal(list, want) {
			t.Errorf("spread %d: got %t, and the right order is %t", spread, isSorted, slices.Equal(list, want))
		}
	}
}
