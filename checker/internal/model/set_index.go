package model

import "github.com/stalemate-io/stalemate/internal/histories"

// ElementIndex numbers the elements of a set. An added element has the number of its
// first add, and is found fast, since sets are read as a whole many times. It is not safe for
// concurrent use.
type ElementIndex struct {
	h      *histories.History
	Added  valueIndex
	others map[histories.Value]int32
	size   int32 // all numbers are below this
	// Reads list their elements in much the same order. So followers has, for each added element, the one that was found
	// after it last time, and Find tries that before it hashes.
	followers []int32
	lastFound int32
}

// NewElementIndex numbers the added elements, in order. repeated reports whether some
// element was added twice.
func NewElementIndex(h *histories.History, added []histories.Datum) (x *ElementIndex, repeated bool) {
	x = &ElementIndex{h: h, others: map[histories.Value]int32{}, size: int32(len(added)), followers: make([]int32, len(added))}
	return x, x.Added.build(added) != noPlace
}

// Find returns the number of an element, or noPlace.
func (x *ElementIndex) Find(v histories.Value) int32 {
	if len(x.followers) > 0 {
		if guess := x.followers[x.lastFound]; x.h.Data.Unpack(x.Added.values[guess]) == v {
			x.lastFound = guess
			return guess
		}
	}
	if value, known := x.h.Data.Find(v); known {
		if n := x.Added.Find(value); n != noPlace {
			x.followers[x.lastFound] = n
			x.lastFound = n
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
