package model

import "slices"

// moments are the positions at which calls began. Whatever can take effect at some time
// can do so just after one of them, since only there can an element be gone that was in
// before.
type moments []int32

func momentsOf(calls []Call) moments {
	m := make(moments, len(calls))
	for i := range calls {
		m[i] = calls[i].Invoked
	}
	return m
}

// firstFrom returns the first moment from a position on.
func (m moments) firstFrom(position int32) int32 {
	n, _ := slices.BinarySearch(m, position)
	return int32(n)
}

// counts holds a number for each moment. It is a binary tree: node 1 is the root, and the
// children of node n are 2n and 2n+1.
type counts struct {
	width int32   // the number of moments it has room for
	least []int32 // by node: the least count below it, without what was added above it
	added []int32 // by node: what was added to all that is below it
}

func newCounts(n int) *counts {
	width := 1
	for width < n {
		width *= 2
	}
	return &counts{int32(width), make([]int32, 2*width), make([]int32, 2*width)}
}

// addToRange changes the counts of the moments from one up to another.
func (c *counts) addToRange(from, to, change int32) { c.addBelow(1, 0, c.width, from, to, change) }

func (c *counts) addBelow(node, low, high, from, to, change int32) {
	if to <= low || high <= from {
		return
	}
	if from <= low && high <= to {
		c.least[node] += change
		c.added[node] += change
		return
	}
	middle := (low + high) / 2
	c.addBelow(2*node, low, middle, from, to, change)
	c.addBelow(2*node+1, middle, high, from, to, change)
	c.least[node] = min(c.least[2*node], c.least[2*node+1]) + c.added[node]
}

// firstAtMost finds the first moment from one up to another whose count is no more than most,
// and last the last one. They return noPlace if there is none.
func (c *counts) firstAtMost(from, to, most int32) int32 {
	return c.findAtMost(1, 0, c.width, from, to, most, 0)
}

func (c *counts) lastAtMost(from, to, most int32) int32 {
	return c.findAtMost(1, 0, c.width, from, to, most, 1)
}

// findAtMost searches the lower half of a node first if side is 0, else the upper half.
func (c *counts) findAtMost(node, low, high, from, to, most, side int32) int32 {
	if to <= low || high <= from || c.least[node] > most {
		return noPlace
	}
	if high-low == 1 {
		return low
	}
	middle := (low + high) / 2
	most -= c.added[node]
	for _, half := range [2]int32{side, 1 - side} {
		l, h := low, middle
		if half == 1 {
			l, h = middle, high
		}
		if at := c.findAtMost(2*node+half, l, h, from, to, most, side); at != noPlace {
			return at
		}
	}
	return noPlace
}
