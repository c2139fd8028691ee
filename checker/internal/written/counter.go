package written

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/histories"
)

// counter is a key to which numbers are added. Its value is at least the increments that are known to have taken
// writeEffect, less all decrements that have begun. A read below that bound has missed an increment. The same holds the
// other way round.
type counter struct {
	h        *histories.History
	start    int64
	adds     []Entry
	up, down counterMovement
}

// counterMovement is how far a counter has moved in one direction. The totals in both lists only grow.
type counterMovement struct {
	// begun has the additions in order of invocation. known has, in order of completion, the operations that showed
	// more.
	begun, known []runningTotal
}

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

func (c *counter) intOf(x histories.Datum) int64 {
	n, _ := c.h.Data.Unpack(x).AsInt()
	return n
}

func (c *counter) trackMovement(sign int64, succeeded []Entry) (m counterMovement) {
	for _, add := range c.adds {
		if amount := sign * c.intOf(add.Datum); amount > 0 {
			m.begun = append(m.begun, runningTotal{add.Operation, lastSum(m.begun) + amount})
		}
	}
	var acknowledged int64
	for _, e := range succeeded {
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

func firstAbove(totals []runningTotal, sum int64) *histories.Operation {
	if n := sort.Search(len(totals), func(i int) bool { return totals[i].sum > sum }); n < len(totals) {
		return totals[n].Operation
	}
	return nil
}

func (m counterMovement) begunBefore(position int32) int64 {
	return lastSum(m.begun[:sort.Search(len(m.begun), func(i int) bool { return m.begun[i].Invoked >= position })])
}

// source returns the increment without which the earlier ones do not add up to the value.
func (c *counter) source(read Entry) *histories.Operation {
	if moved := c.intOf(read.Datum) - c.start; moved > 0 {
		return firstAbove(c.up.begun, moved-1)
	}
	return nil
}

func (c *counter) Missed(read Entry) *histories.Operation {
	moved := c.intOf(read.Datum) - c.start
	return FirstToComplete(
		firstAbove(c.up.known, c.down.begunBefore(read.Completed)+moved),
		firstAbove(c.down.known, c.up.begunBefore(read.Completed)-moved))
}

func (*counter) mayHideMiss(Entry) bool { return false }

// firstReads returns the reads whose sum needs an increment that no earlier operation needed. Any later increment may
// have taken its place.
func (c *counter) firstReads() (all []FirstRead) {
	for n, add := range c.adds {
		read := firstAbove(c.up.known, c.up.begunBefore(add.Invoked))
		if read != nil && read.F == histories.Read && add.Invoked < read.Completed && read.Completed < add.Completed && c.intOf(add.Datum) > 0 {
			all = append(all, FirstRead{Read: read, Writes: c.adds[n:invokedBefore(c.adds, read.Completed)]})
		}
	}
	return all
}
