package written

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// counter finds the stale reads of a key to which numbers are added. A sum does not say which
// additions it includes, so a read is compared with bounds instead. For example, starting from 0:
//
//	add 2     acknowledged
//	add -1    times out
//	read 0    stale: the value was 1 or 2, so the read missed the increment
//
// The lower bound is the start, plus the increments that are known to have taken effect, minus all
// decrements that have been sent. Here that is 0 + 2 - 1 = 1. A read below that bound has missed an
// increment. The upper bound is the mirror image, and a read above it has missed a decrement.
type counter struct {
	h        *histories.History
	start    int64
	adds     []Entry // the increments and decrements, in order of invocation
	up, down counterMovement
}

// counterMovement is how far a counter has moved in one direction, up or down. The totals in both
// lists only grow.
type counterMovement struct {
	// begun has the running total of the additions, in order of invocation. The counter has moved at
	// most this far.
	begun []runningTotal
	// known says how far the counter has moved at least. It has an entry for each acknowledgement or
	// read that proved a greater distance than before, in order of completion.
	known []runningTotal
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
	bounds := lowerBounds{gaps: []lowerBound{{since: -1}}}
	for _, e := range succeeded {
		if e.F != histories.Read {
			bounds.addAcknowledged(e.Invoked, max(0, sign*c.intOf(e.Datum)))
		}
		if sum, isShown := c.sumShownBy(e); isShown {
			bounds.addShown(e.Completed, sign*(sum-c.start))
		}
		if bounds.highest > lastSum(m.known) {
			m.known = append(m.known, runningTotal{e.Operation, bounds.highest})
		}
	}
	return m
}

// sumShownBy returns the result of a read, or of an addition that returned the new sum.
func (c *counter) sumShownBy(e Entry) (sum int64, isShown bool) {
	if e.F == histories.Read {
		return c.intOf(e.Datum), true
	}
	sum, isInteger := c.h.Data.Unpack(e.Result).AsInt()
	return sum, isInteger && c.h.Functions[e.F] == functions.AddAndGet.Name()
}

// lowerBounds finds how far a counter has moved at least in one direction. Each read gives a bound: the distance that it
// showed, plus the acknowledged additions that began after it. So an addition that timed out counts once it was seen:
//
//	add 1, which times out; read 1; add 1    the sum is at least 2, although only 1 was acknowledged
//
// A bound gets every addition that a later one gets, so it makes a later one useless unless that is higher.
type lowerBounds struct {
	// gaps has the useful bounds, which rise with their positions. The first stands for the start of the history.
	gaps    []lowerBound
	highest int64
}

// lowerBound counts the additions that began after a position. gap is how much higher it is than the bound before it.
type lowerBound struct {
	since int32
	gap   int64
}

func (b *lowerBounds) addShown(position int32, distance int64) {
	if distance > b.highest {
		b.gaps = append(b.gaps, lowerBound{since: position, gap: distance - b.highest})
		b.highest = distance
	}
}

// addAcknowledged raises the bounds from before an invocation, and drops the later ones that these overtake.
func (b *lowerBounds) addAcknowledged(invoked int32, amount int64) {
	later := sort.Search(len(b.gaps), func(n int) bool { return b.gaps[n].since > invoked })
	end := later
	for ; end < len(b.gaps) && b.gaps[end].gap <= amount; end++ {
		amount -= b.gaps[end].gap
	}
	if end < len(b.gaps) {
		b.gaps[end].gap -= amount
	} else {
		b.highest += amount
	}
	b.gaps = slices.Delete(b.gaps, later, end)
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

// source returns the newest increment that is needed to explain a read. After "add 1; add 2; add 4",
// that is "add 2" for a read of 3. It returns nil if the read is not above the start.
func (c *counter) source(read Entry) *histories.Operation {
	if moved := c.intOf(read.Datum) - c.start; moved > 0 {
		return firstAbove(c.up.begun, moved-1) // the first total that is at least moved
	}
	return nil
}

// Missed returns the first operation that proves an addition which a read does not include, or nil. The
// read is stale if that operation completed before the read began.
//
// For example, a read returns 5 more than the start, and decrements of 2 in all had been sent by then.
// So the read includes increments of at most 7, and has missed the first operation that proves more
// than 7. The same holds for decrements, with the directions swapped.
func (c *counter) Missed(read Entry) *histories.Operation {
	moved := c.intOf(read.Datum) - c.start
	maxIncrementsSeen := c.down.begunBefore(read.Completed) + moved
	maxDecrementsSeen := c.up.begunBefore(read.Completed) - moved
	return FirstToComplete(firstAbove(c.up.known, maxIncrementsSeen), firstAbove(c.down.known, maxDecrementsSeen))
}

// mayHideMiss is always false: a read counts as fresh if its value is within the bounds.
func (*counter) mayHideMiss(Entry) bool { return false }

// firstReads returns the reads that prove an increment before it is acknowledged. For example, "add 1"
// is acknowledged, "add 2" is under way, and a read returns 3. The earlier increments add up to only 1,
// so the read includes a newer one. If yet another addition was sent before the read ended, the sum does
// not say which of the two the read includes. Both are then listed as candidates.
func (c *counter) firstReads() (all []FirstRead) {
	for n, add := range c.adds {
		// Find the first operation to show more than the earlier increments add up to.
		read := firstAbove(c.up.known, c.up.begunBefore(add.Invoked))
		if read == nil || read.F != histories.Read { // nothing did, or an acknowledgement came first
			continue
		}
		isDuringAdd := add.Invoked < read.Completed && read.Completed < add.Completed
		if isDuringAdd && c.intOf(add.Datum) > 0 {
			all = append(all, FirstRead{Read: read, Writes: c.adds[n:CountInvokedBefore(c.adds, read.Completed)]})
		}
	}
	return all
}
