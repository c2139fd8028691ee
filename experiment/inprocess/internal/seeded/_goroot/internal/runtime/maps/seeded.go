package maps

import (
	"internal/abi"
	"unsafe"
)

// The order of a large map follows the hashes of its keys. If the keys hold addresses, it depends on the garbage
// collector. So a loop over such a map takes the keys in the order in which they were put into it.

//go:linkname seededNoteKey
func seededNoteKey(hash uintptr)

//go:linkname seededAgeOfKey
func seededAgeOfKey(hash uintptr) uint64

func seededHoldsAddress(t *abi.Type) bool {
	switch {
	case !t.Pointers(), t.Kind() == abi.String:
		return false
	case t.Kind() == abi.Array:
		return seededHoldsAddress(t.Elem())
	case t.Kind() == abi.Struct:
		for _, field := range t.StructType().Fields {
			if seededHoldsAddress(field.Typ) {
				return true
			}
		}
		return false
	}
	return true
}

// seededHash is the same for all maps with one type of keys.
func seededHash(typ *abi.MapType, key unsafe.Pointer) uintptr {
	return typ.Hasher(abi.NoEscape(key), uintptr(typ.Key.Hash))
}

func seededPut(typ *abi.MapType, key unsafe.Pointer) {
	if seededHoldsAddress(typ.Key) {
		seededNoteKey(seededHash(typ, key))
	}
}

// seededKey is an element of a list.
type seededKey struct {
	key  unsafe.Pointer
	age  uint64
	next *seededKey
}

// The compiler knows the size of an Iter, so it can have no further field. One whose dirIdx is seededListed has the
// keys that are left in group.data.
const seededListed = -2

// seededList makes a new iterator go by a list, if its map needs that.
func (it *Iter) seededList() {
	if it.dirIdx < 0 || !seededHoldsAddress(it.typ.Key) {
		return
	}
	keys := make([]seededKey, 0, it.m.used)
	plain := *it
	for plain.Next(); plain.key != nil; plain.Next() {
		if !it.typ.Key.Equal(plain.key, plain.key) { // it has a NaN, and could not be looked up
			return
		}
		key := newobject(it.typ.Key)
		typedmemmove(it.typ.Key, key, plain.key)
		keys = append(keys, seededKey{key: key, age: seededAgeOfKey(seededHash(it.typ, key))})
	}
	it.dirIdx = seededListed
	it.group.data = unsafe.Pointer(seededRotate(seededSort(keys), it.entryOffset%uint64(len(keys))))
}

// seededSort links some keys by their ages, and returns the first.
func seededSort(keys []seededKey) (first *seededKey) {
	if len(keys) == 1 {
		return &keys[0]
	}
	a := seededSort(keys[:len(keys)/2])
	b := seededSort(keys[len(keys)/2:])
	link := &first
	for a != nil {
		if b.age < a.age {
			a, b = b, a
		}
		*link = a
		link = &a.next
		a = a.next
	}
	*link = b
	return first
}

// seededRotate moves the first keys of a list to its end. Programs expect a loop to begin anywhere.
func seededRotate(first *seededKey, count uint64) *seededKey {
	last := first
	for last.next != nil {
		last = last.next
	}
	last.next = first
	for range count {
		last = last.next
	}
	first = last.next
	last.next = nil
	return first
}

// seededNext goes to the next key of the list that the map still has.
func (it *Iter) seededNext() {
	it.key = nil
	it.elem = nil
	for it.key == nil && it.group.data != nil {
		next := (*seededKey)(it.group.data)
		it.group.data = unsafe.Pointer(next.next)
		it.key, it.elem, _ = it.m.getWithKey(it.typ, next.key)
	}
}
