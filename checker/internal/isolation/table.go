package isolation

import (
	"math/bits"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// table numbers the elements of one key from 0 on. It is reused for the next key, so that
// it stays in the cache.
type table struct {
	slots []slot
	mask  int
	count int
}

type slot struct {
	element histories.Datum
	number  int32 // plus one; 0 for an empty slot
}

// reset empties the table and makes room for approximately this many elements.
func (t *table) reset(elements int) {
	size := 8 << bits.Len(uint(elements))
	if size > len(t.slots) {
		t.slots = make([]slot, size)
	}
	clear(t.slots[:size])
	t.mask, t.count = size-1, 0
}

// number returns the number of an element; a new one gets the next number.
func (t *table) number(x histories.Datum) int {
	if 2*t.count > t.mask {
		t.grow()
	}
	s := t.find(x)
	if s.number == 0 {
		t.count++
		*s = slot{x, int32(t.count)}
	}
	return int(s.number) - 1
}

// look is like number, but for an element that may be unwritten.
func (t *table) look(x histories.Datum) int { return int(t.find(x).number) - 1 }

func (t *table) find(x histories.Datum) *slot {
	for at := int(uint64(x)*0x9e3779b97f4a7c15>>32) & t.mask; ; at = (at + 1) & t.mask {
		if s := &t.slots[at]; s.number == 0 || s.element == x {
			return s
		}
	}
}

func (t *table) grow() {
	old := t.slots[:t.mask+1]
	t.slots = make([]slot, 2*len(old))
	t.mask = len(t.slots) - 1
	for _, s := range old {
		if s.number > 0 {
			*t.find(s.element) = s
		}
	}
}
