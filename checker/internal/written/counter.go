package written

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/histories"
)

// counter is a key to which numbers are added. At any time, its value is at least the start, plus the
// increments that are known to have taken effect, minus all decrements that have begun. A read below
// that bound has missed an increment:
//
//	add 2; add -1, which times out; read 0    missed the increment, since the value was 1 or 2
//
// Likewise, a read above the opposite bound has missed a decrement.
//
// An addition is an increment or a decrement. An Entry is an operation with the amount that it added
// or the value that it read. Invoked and Completed are positions: indexes of events in the history.
type counter struct {
	h        *histories.History
	start    int64
	adds     []Entry
	up, down counterMovement
}

// counterMovement is how far a counter has moved in one direction, up or down. The totals in both
// lists only grow.
type counterMovement struct {
	// begun has the additions in order of invocation, and gives an upper bound on the movement. known
	// gives a lower bound. It has each acknowledgement or read that raised that bound, in order of
	// completion.
	begun, known []runningTotal
}

// runningTotal is an operation, and the distance that the counter had moved including that operation.
type runningTotal struct {
	*histories.Operation
	sum int64
}

func newCounter(h *histories.History, start histories.Datum, adds, reads []Entry) *counter {
	c := &counter{h: h, adds: adds}
	c.start = c.intOf(start)
	succeeded := slices.DeleteFunc(slices.Concat(adds, reads), func(e Entry) bool { return e.Outcome != histories.Happened })
	slices.SortFunc(succeeded, func(a, b Entry) int { return cmp.Compare(a.Completed, b.Completed) })
	c.up = c.trackMovement(+1, succeeded)
	c.down = c.trackMovement(-1, succeeded)
	return c
}

// intOf returns a value as a number, or 0 if it is none.
func (c *counter) intOf(x histories.Datum) int64 {
	n, _ := c.h.Data.Unpack(x).AsInt()
	return n
}

// trackMovement returns the movement up if sign is +1, and down if it is -1. succeeded has the
// successful additions and reads, in order of completion.
func (c *counter) trackMovement(sign int64, succeeded []Entry) (m counterMovement) {
	for _, add := range c.adds {
		if amount := sign * c.intOf(add.Datum); amount > 0 {
			m.begun = append(m.begun, runningTotal{add.Operation, lastSum(m.begun) + amount})
		}
	}
	var acknowledged int64
	for _, e := range succeeded {
		// A read proves that the counter has moved at least to its value. An acknowledgement proves
		// the sum of all acknowledged additions in this direction.
		shown := sign * (c.intOf(e.Datum) - c.start)
		if e.F != histories.Read {
			acknowledged += max(0, sign*c.intOf(e.Datum))
			shown = acknowledged
		}
		if shown > lastSum(m.known) {
			m.known = append(m.known, runningTotal{e.Operation, shown})
		}
	}
	return m
}

func lastSum(totals []runningTotal) int64 {
	if len(totals) == 0 {
		return 0
	}
	return totals[len(totals)-1].sum
}

// firstAbove returns the first operation whose total exceeds a sum, or nil.
func firstAbove(totals []runningTotal, sum int64) *histories.Operation {
	if n := sort.Search(len(totals), func(i int) bool { return totals[i].sum > sum }); n < len(totals) {
		return totals[n].Operation
	}
	return nil
}

// begunBefore returns the sum of the additions that were sent before a position.
func (m counterMovement) begunBefore(position int32) int64 {
	return lastSum(m.begun[:sort.Search(len(m.begun), func(i int) bool { return m.begun[i].Invoked >= position })])
}

// source returns the newest increment that a read needs: the increments that were sent before it do
// not add up to the value that was read. It returns nil if the counter had not grown.
func (c *counter) source(read Entry) *histories.Operation {
	if moved := c.intOf(read.Datum) - c.start; moved > 0 {
		return firstAbove(c.up.begun, moved-1) // the first total that is at least moved
	}
	return nil
}

// Missed returns the first operation to show that the counter had moved further, up or down, than a
// read can have seen, or nil. A read can have seen increments up to its own distance from the start,
// plus all decrements that had begun, since those may cancel increments. For example, a read of 0
// during "add -1" can have seen increments of at most 1. The same holds in the other direction.
func (c *counter) Missed(read Entry) *histories.Operation {
	moved := c.intOf(read.Datum) - c.start
	return FirstToComplete(
		firstAbove(c.up.known, c.down.begunBefore(read.Completed)+moved),
		firstAbove(c.down.known, c.up.begunBefore(read.Completed)-moved))
}

// mayHideMiss is always false: a read counts as fresh if its value is within the bounds.
func (*counter) mayHideMiss(Entry) bool { return false }

// firstReads returns the reads whose value the earlier increments do not reach, and that so show an
// increment before its acknowledgement. A sum does not say which increment that was, so each later
// one that had been sent is a candidate too.
func (c *counter) firstReads() (all []FirstRead) {
	for n, add := range c.adds {
		// Find the first operation to show more than the earlier increments add up to.
		read := firstAbove(c.up.known, c.up.begunBefore(add.Invoked))
		if read == nil || read.F != histories.Read { // nothing did, or an acknowledgement came first
			continue
		}
		isDuringAdd := add.Invoked < read.Completed && read.Completed < add.Completed
		if isDuringAdd && c.intOf(add.Datum) > 0 {
			all = append(all, FirstRead{Read: read, Writes: c.adds[n:invokedBefore(c.adds, read.Completed)]})
		}
	}
	return all
}
