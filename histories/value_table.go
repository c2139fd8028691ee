package histories

import "hash/maphash"

// valueTable numbers values. Compared with a map it has no pointers and a sixth of the
// size, so a million strings cost a few cache misses each and nothing else.
type valueTable struct {
	slots []valueSlot // at most half are used; the length is a power of two
	used  int
}

type valueSlot struct {
	hash   uint32
	number uint32 // plus one; 0 for an empty slot
}

var valueSeed = maphash.MakeSeed()

func hashOf(v Value) uint32 {
	if v.text == "" {
		return uint32(maphash.Comparable(valueSeed, v.num))
	}
	return uint32(maphash.String(valueSeed, v.text))
}

// find returns the slot of a value among values, or the empty one for it. The table must
// have slots.
func (t *valueTable) find(values []Value, v Value, hash uint32) *valueSlot {
	for at := int(hash); ; at++ {
		if s := &t.slots[at&(len(t.slots)-1)]; s.number == 0 || (s.hash == hash && values[s.number-1] == v) {
			return s
		}
	}
}

// reserve makes room for a number of values in all.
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
