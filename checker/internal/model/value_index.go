package model

import (
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// valueIndex finds the place of a value in a list. Recorders assign values in rising
// order, so the written values of a key are usually a dense range with a common stride;
// they then index an array directly, and values close in time are close in memory.
// Otherwise it is an open-addressed hash table.
type valueIndex struct {
	values []histories.Datum
	table  []int32 // place of a value, or noPlace
	dense  bool
	// dense: slot = (value - low) >> stride
	low, span uint64
	stride    int
	// hashed: slot = mix(value) & mask, then the next free
	mask uint64
}

const noPlace int32 = -1

// maxSparse is how many slots a dense table may have for each value.
const maxSparse = 8

// build indexes a list, which must not change afterwards. For equal values the first one
// is found; repeated is the place of a later one, or noPlace if there is none.
func (x *valueIndex) build(values []histories.Datum) (repeated int32) {
	x.values = values
	// The first value is often nil, the initial value of a key, far from all others. It
	// must not widen their range, and is handled separately.
	rest := values[min(1, len(values)):]
	low := ^uint64(0)
	high := uint64(0)
	differ := uint64(0)
	for _, v := range rest {
		low = min(low, uint64(v))
		high = max(high, uint64(v))
		differ |= uint64(v ^ rest[0])
	}
	x.stride = min(bits.TrailingZeros64(differ), 63)
	x.low = low
	x.span = (high - low) >> x.stride
	x.dense = x.span < uint64(maxSparse*len(values)+64)
	size := x.span + 1
	if !x.dense {
		size = uint64(1) << bits.Len(uint(2*len(values)))
		x.mask = size - 1
	}
	if uint64(cap(x.table)) < size {
		x.table = make([]int32, size)
	}
	x.table = x.table[:size]
	for i := range x.table {
		x.table[i] = noPlace
	}
	repeated = noPlace
	for i := 1; i < len(values); i++ {
		v := values[i]
		slot := x.slotOf(v)
		if x.table[slot] != noPlace || v == values[0] {
			repeated = int32(i)
			continue
		}
		x.table[slot] = int32(i)
	}
	return repeated
}

// slotOf returns where a value is or would be; if the index is dense, the value must be in
// range.
func (x *valueIndex) slotOf(v histories.Datum) uint64 {
	if x.dense {
		return (uint64(v) - x.low) >> x.stride
	}
	slot := Mix(uint64(v)) & x.mask
	for x.table[slot] != noPlace && x.values[x.table[slot]] != v {
		slot = (slot + 1) & x.mask
	}
	return slot
}

// Find returns the first place of a value, or noPlace.
func (x *valueIndex) Find(v histories.Datum) int32 {
	if len(x.values) == 0 {
		return noPlace
	}
	if v == x.values[0] {
		return 0
	}
	if x.dense {
		off := uint64(v) - x.low
		if off>>x.stride > x.span || off&(1<<x.stride-1) != 0 {
			return noPlace
		}
	}
	return x.table[x.slotOf(v)]
}

// FirstPlaces returns a function that finds the first place of a value in a list, or -1. The list must
// not change afterwards. repeats is set if some value has several places.
func FirstPlaces(values []histories.Datum) (placeOf func(histories.Datum) int32, repeats bool) {
	// Histories with many keys have few writes on each, for which a table costs more than it saves.
	const maxWithoutTable = 16
	if len(values) <= maxWithoutTable {
		for i, v := range values {
			repeats = repeats || slices.Contains(values[:i], v)
		}
		return func(v histories.Datum) int32 { return int32(slices.Index(values, v)) }, repeats
	}
	x := new(valueIndex)
	repeats = x.build(values) != noPlace
	return x.Find, repeats
}

// Mix spreads the bits of a word (the finalizer of MurmurHash3).
func Mix(x uint64) uint64 {
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}
