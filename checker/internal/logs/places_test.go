package logs

import (
	"cmp"
	"math"
	"testing"
)

func TestPlacesAreFewAndInTheOrderOfOffsets(t *testing.T) {
	var p places
	for _, p.offsets = range [][]int64{{}, {-1}, {0}, {math.MaxInt64, 0, -1, 1 << 32, 0}, {1<<40 + 3, -1, 1 << 40, 1<<40 + 3}, {9, 2, 5}} {
		count := p.number()
		if count > 2*len(p.offsets) {
			t.Errorf("%v: %d places", p.offsets, count)
		}
		for _, a := range p.offsets {
			if a < 0 && p.of(a) != nowhere || a >= 0 && p.of(a) >= uint32(count) {
				t.Errorf("%v: %d has place %d of %d", p.offsets, a, p.of(a), count)
			}
			for _, b := range p.offsets {
				if min(a, b) >= 0 && cmp.Compare(a, b) != cmp.Compare(p.of(a), p.of(b)) {
					t.Errorf("%v: %d and %d have places %d and %d", p.offsets, a, b, p.of(a), p.of(b))
				}
			}
		}
	}
}
