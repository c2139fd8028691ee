package model

import "slices"

// invocationPositions are the positions at which calls began. Whatever can take effect at some time
// can do so just after one of them, since only there can an element be gone that was in
// before.
type invocationPositions []int32

func momentsOf(calls []Call) invocationPositions {
	m := make(invocationPositions, len(calls))
	for i := range calls {
		m[i] = calls[i].Invoked
	}
	return m
}

// firstFrom returns the first moment from a position on.
func (m invocationPositions) firstFrom(position int32) int32 {
	n, _ := slices.BinarySearch(m, position)
	return int32(n)
}

// countTree holds a number for each moment. It is a binary tree: node 1 is the root, and the
// children of node n are 2n and 2n+1.
type countTree struct {
	width    int32   // the number of moments it has room for
	minBelow []int32 // by node: the least count below it, without what was added above it
	added    []int32 // by node: what was added to all that is below it
}

func newCounts(n int) *countTree {
	width := 1
	for width < n {
		width *= 2
	}
	return &countTree{int32(width), make([]int32, 2*width), make([]int32, 2*width)}
}

// addToRange changes the counts of the moments from one up to another.
func (c *countTree) addToRange(from, to, change int32) { c.addBelow(1, 0, c.width, from, to, change) }

func (c *countTree) addBelow(node, low, high, from, to, change int32) {
	if to <= low || high <= from {
		return
	}
	if from <= low && high <= to {
		c.minBelow[node] += change
		c.added[node] += change
		return
	}
	middle := (low + high) / 2
	c.addBelow(2*node, low, middle, from, to, change)
	c.addBelow(2*node+1, middle, high, from, to, change)
	c.minBelow[node] = min(c.minBelow[2*node], c.minBelow[2*node+1]) + c.added[node]
}

// firstAtMost finds the first moment from one up to another whose count is no more than maxCount,
// and lastAtMost the last one. They return noPlace if there is none.
func (c *countTree) firstAtMost(from, to, maxCount int32) int32 {
	return c.findAtMost(1, 0, c.width, from, to, maxCount, 0)
}

func (c *countTree) lastAtMost(from, to, maxCount int32) int32 {
	return c.findAtMost(1, 0, c.width, from, to, maxCount, 1)
}

// findAtMost searches the lower half of a node first if side is 0, else the upper half.
func (c *countTree) findAtMost(node, low, high, from, to, maxCount, side int32) int32 {
	if to <= low || high <= from || c.minBelow[node] > maxCount {
		return noPlace
	}
	if high-low == 1 {
		return low
	}
	middle := (low + high) / 2
	maxCount -= c.added[node]
	for _, half := range [2]int32{side, 1 - side} {
		l, h := low, middle
		if half == 1 {
			l, h = middle, high
		}
		if at := c.findAtMost(2*node+half, l, h, from, to, maxCount, side); at != noPlace {
			return at
		}
	}
	return noPlace
}
