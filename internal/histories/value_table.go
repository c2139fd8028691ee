package histories

import "hash/maphash"

// valueTable is a hash index from a Value to its position in a slice that the caller keeps. It uses
// open addressing with linear probing. Unlike a Go map it contains no pointers for the garbage
// collector to scan, and needs a sixth of the memory. That matters for millions of strings.
type valueTable struct {
	slots []valueSlot // at most half are used; the length is a power of two
	used  int
}

type valueSlot struct {
	hash   uint32
	number uint32 // 1 + the value's index in the slice; 0 for an empty slot
}

var valueSeed = maphash.MakeSeed()

func hashOf(v Value) uint32 {
	if v.text == "" {
		return uint32(maphash.Comparable(valueSeed, v.num))
	}
	return uint32(maphash.String(valueSeed, v.text))
}

// find returns the slot that refers to v, or else the empty slot in which v belongs. values is the
// indexed slice, and hash is hashOf(v). The caller must have called reserve, so that an empty slot
// exists.
func (t *valueTable) find(values []Value, v Value, hash uint32) *valueSlot {
	for at := int(hash); ; at++ {
		if s := &t.slots[at&(len(t.slots)-1)]; s.number == 0 || (s.hash == hash && values[s.number-1] == v) {
			return s
		}
	}
}

// reserve grows the table, if necessary, so that it can hold the given total number of values.
func (t *valueTable) reserve(values int) {
	if 2*values <= len(t.slots) {
		return
	}
	old := t.slots
	size := 16
	for size < 2*values {
		size *= 2
	}
	t.slots = make([]valueSlot, size)
	for _, s := range old {
		if s.number != 0 {
			at := int(s.hash)
			for t.slots[at&(size-1)].number != 0 {
				at++
			}
			t.slots[at&(size-1)] = s
		}
	}
}
