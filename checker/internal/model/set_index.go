package model

import "github.com/stalemate-io/stalemate/internal/histories"

// ElementIndex numbers the elements of a set. An added element has the number of its
// first add, and is found fast, since sets are read as a whole many times.
type ElementIndex struct {
	h      *histories.History
	Added  valueIndex
	others map[histories.Value]int32
	size   int32 // all numbers are below this
}

// NewElementIndex numbers the added elements, in order. repeated reports whether some
// element was added twice.
func NewElementIndex(h *histories.History, added []histories.Datum) (x *ElementIndex, repeated bool) {
	x = &ElementIndex{h: h, others: map[histories.Value]int32{}, size: int32(len(added))}
	return x, x.Added.build(added) != noPlace
}

// Find returns the number of an element, or noPlace.
func (x *ElementIndex) Find(v histories.Value) int32 {
	if value, known := x.h.Data.Find(v); known {
		if n := x.Added.Find(value); n != noPlace {
			return n
		}
	}
	if n, ok := x.others[v]; ok {
		return n
	}
	return noPlace
}

// Number returns the number of an element, and assigns a new one if it has none.
func (x *ElementIndex) Number(v histories.Value) int32 {
	n := x.Find(v)
	if n == noPlace {
		n = x.size
		x.others[v] = n
		x.size++
	}
	return n
}
