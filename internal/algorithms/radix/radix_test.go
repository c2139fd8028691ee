package radix

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestAgreesWithAStableSort(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for shift := range 64 {
		list := make([][2]int64, random.IntN(1000))
		for i := range list {
			list[i] = [2]int64{int64(random.Uint64()) >> shift, int64(i)}
		}
		want := slices.SortedStableFunc(slices.Values(list), func(a, b [2]int64) int { return cmp.Compare(a[0], b[0]) })
		if got := Sorted(list, func(e [2]int64) int64 { return e[0] }); !slices.Equal(got, want) {
			t.Fatalf("keys of %d bits: got %v", 64-shift, got)
		}
	}
}
