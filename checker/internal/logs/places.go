package logs

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// places maps the offsets of one log to small numbers in the same order. An empty place
// is normal: transactions use offsets that no client sees.
//
// Offsets are mostly close together, and then a place is the distance from the lowest.
// Otherwise they are sorted.
type places struct {
	offsets []int64 // of all sightings, or histories.UnknownVersion
	lowest  int64
	sorted  []int64 // nil if the offsets are close together
}

// number assigns places to the offsets, and returns how many places there are.
func (p *places) number() int {
	p.lowest, p.sorted = math.MaxInt64, nil
	highest := int64(0)
	for _, offset := range p.offsets {
		if offset != histories.UnknownVersion {
			p.lowest, highest = min(p.lowest, offset), max(highest, offset)
		}
	}
	if span := highest - p.lowest; span < 2*int64(len(p.offsets)) {
		return int(max(span+1, 0))
	}
	p.sorted = slices.Compact(slices.Sorted(slices.Values(p.offsets)))
	return len(p.sorted)
}

// of returns the place of an offset.
func (p *places) of(offset int64) uint32 {
	switch {
	case offset == histories.UnknownVersion:
		return nowhere
	case p.sorted == nil:
		return uint32(offset - p.lowest)
	}
	n, _ := slices.BinarySearch(p.sorted, offset)
	return uint32(n)
}
