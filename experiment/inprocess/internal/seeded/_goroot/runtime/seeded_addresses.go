package runtime

import "unsafe"

// This file gives addresses numbers that are the same in each play.

// seededTable is a hash table. A map would not do, since the race detector watches maps.
type seededTable struct {
	slots []seededSlot // a power of two, of which at most half are used
	used  int
}

type seededSlot struct{ key, value uint64 }

// at returns the place of a key's value, which is 0 at first. It is valid until the next call.
func (t *seededTable) at(key uint64) *uint64 {
	if 2*t.used >= len(t.slots) {
		old := t.slots
		*t = seededTable{slots: make([]seededSlot, max(1024, 2*len(old)))}
		for _, s := range old {
			if s.key != 0 {
				*t.at(s.key) = s.value
			}
		}
	}
	for i := seededMix(key); ; i++ {
		s := &t.slots[i&uint64(len(t.slots)-1)]
		if s.key == 0 {
			s.key = key
			t.used++
		}
		if s.key == key {
			return &s.value
		}
	}
}

// seededKeys has for the hash of each key that holds an address when it was last put into a map.
var seededKeys struct {
	ages seededTable
	puts uint64
}

//go:linkname seededNoteKey internal/runtime/maps.seededNoteKey
func seededNoteKey(hash uintptr) {
	mp := acquirem()
	seededKeys.puts++
	*seededKeys.ages.at(uint64(hash)) = seededKeys.puts
	releasem(mp)
}

//go:linkname seededAgeOfKey internal/runtime/maps.seededAgeOfKey
func seededAgeOfKey(hash uintptr) uint64 {
	mp := acquirem()
	age := *seededKeys.ages.at(uint64(hash))
	releasem(mp)
	return age
}

var seededPrinted struct {
	numbers seededTable
	// kept keeps the objects alive, so that no other gets the address of one.
	kept []unsafe.Pointer
}

// SeededAddress returns the number that a node prints for a pointer.
func SeededAddress(p unsafe.Pointer) uintptr {
	const first = 0xc000000000
	if p == nil || !seededOwns(getg()) {
		return uintptr(p)
	}
	number := seededPrinted.numbers.at(uint64(uintptr(p)))
	if *number == 0 {
		*number = first + 16*uint64(len(seededPrinted.kept))
		seededPrinted.kept = append(seededPrinted.kept, p)
	}
	return uintptr(*number)
}
