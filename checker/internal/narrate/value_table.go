package narrate

import (
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// valueTable finds the writes of a value. It is a hash table with chains, since filling a map with half a million
// values would take longer than all stories together.
type valueTable struct {
	writes []place
	// first has the first write of each bucket, and next the one after each write. Both count from 1, and 0 ends a chain.
	first, next []int32
	found       map[histories.Datum][]place
}

func newValueTable(writes []place) *valueTable {
	const writesPerBucket = 16
	t := &valueTable{
		writes: writes, first: make([]int32, 1+len(writes)/writesPerBucket), next: make([]int32, len(writes)),
		found: map[histories.Datum][]place{},
	}
	for i, write := range slices.Backward(writes) {
		bucket := t.bucketOf(write.datum)
		t.next[i] = t.first[bucket]
		t.first[bucket] = int32(i + 1)
	}
	return t
}

// bucketOf is Fibonacci hashing.
func (t *valueTable) bucketOf(value histories.Datum) uint64 {
	bucket, _ := bits.Mul64(uint64(value)*0x9e3779b97f4a7c15, uint64(len(t.first)))
	return bucket
}

// writesOf returns the writes of a value, in their order.
func (t *valueTable) writesOf(value histories.Datum) []place {
	found, isKnown := t.found[value]
	if isKnown {
		return found
	}
	for n := t.first[t.bucketOf(value)]; n > 0; n = t.next[n-1] {
		if write := t.writes[n-1]; write.datum == value {
			found = append(found, write)
		}
	}
	t.found[value] = found
	return found
}
