package xslices

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestPermuteMovesEachElementToItsPlace(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for count := range 50 {
		order := random.Perm(count)
		list := Indexes(count)
		Permute(list, slices.Clone(order))
		if !slices.Equal(list, order) {
			t.Fatalf("got %v, want %v", list, order)
		}
	}
}
