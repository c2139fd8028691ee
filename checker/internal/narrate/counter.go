package narrate

import (
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// counter is a key to which numbers are added. A sum does not name its additions, but among a few it may leave no
// choice: after additions of 1, 10 and 100, the sum 101 lacks the 10.
type counter struct {
	key                    *key
	additions              []written.Entry
	onlyGrows, countsByOne bool
	choices                map[*access]choice
}

// mostCombined is the number of additions up to which all their combinations are tried.
const mostCombined = 12

// choice is what all combinations of additions that make a sum have in common. Bit n stands for the nth addition.
type choice struct {
	inAll, inSome uint
	// isTried is set if the additions were few enough, and isPossible if some combination makes the sum.
	isTried, isPossible bool
}

func newCounter(k *key) *counter {
	c := &counter{key: k, onlyGrows: true, choices: map[*access]choice{}, additions: k.writes}
	c.countsByOne = true
	sum := max(0, c.number(k.initial))
	for _, p := range k.writes {
		amount := c.number(p.Datum)
		sum += amount
		c.countsByOne = c.countsByOne && amount == 1
		c.onlyGrows = c.onlyGrows && amount >= 0 && sum >= 0 // a sum that overflows goes down
	}
	return c
}

func (c *counter) number(x histories.Datum) int64 {
	n, _ := c.key.History.Data.Unpack(x).AsInt()
	return n
}

func (c *counter) choiceOf(read *access) choice {
	found, isKnown := c.choices[read]
	begun := invokedBetween(c.additions, 0, read.Completed)
	if isKnown || len(begun) > mostCombined {
		return found
	}
	found = choice{inAll: ^uint(0), isTried: true}
	sums := []int64{c.number(c.key.initial)} // by combination
	for _, p := range begun {
		for _, sum := range sums {
			sums = append(sums, sum+c.number(p.Datum))
		}
	}
	for combination, sum := range sums {
		if sum == c.number(read.datum) {
			found.isPossible = true
			found.inAll &= uint(combination)
			found.inSome |= uint(combination)
		}
	}
	c.choices[read] = found
	return found
}

func (c *counter) bitOf(write *access) uint {
	return 1 << invokedBefore(c.additions, write.Invoked)
}

func (c *counter) has(read, write *access) bool {
	found := c.choiceOf(read)
	return found.isPossible && found.inAll&c.bitOf(write) != 0
}

func (c *counter) lacks(read, write *access) bool {
	found := c.choiceOf(read)
	return found.isPossible && found.inSome&c.bitOf(write) == 0
}

func (c *counter) isOlder(a, b *access) bool {
	return c.onlyGrows && c.number(a.datum) < c.number(b.datum)
}

func (c *counter) covers(a, b *access) bool { return c.onlyGrows && !c.isOlder(a, b) }

func (c *counter) firstLacked(read *access, fits func(*access) bool) *access {
	for _, p := range c.additions[:min(len(c.additions), mostCombined)] {
		if write := c.key.write(p); read.lacks(write) && write.shownBy() != nil && fits(write) {
			return write
		}
	}
	return nil
}

func (c *counter) newestHeld(read *access) *access {
	if found := c.choiceOf(read); found.isPossible && found.inAll != 0 {
		return c.key.write(c.additions[bits.Len(found.inAll)-1])
	}
	return nil
}

func (c *counter) unwritten(read *access) (histories.Value, bool) {
	if found := c.choiceOf(read); found.isTried {
		return read.value(), !found.isPossible
	}
	sum := c.number(read.datum)
	return read.value(), c.onlyGrows && (sum < c.number(c.key.initial) || sum > c.sentBy(read.Completed))
}

// mayFallAfter reports whether the sum can get below that of the additions which were acknowledged by a position.
func (c *counter) mayFallAfter(position int32) bool {
	return !c.onlyGrows && slices.ContainsFunc(c.additions, func(p written.Entry) bool {
		return c.number(p.Datum) < 0 && (p.Outcome != histories.Happened || p.Completed > position)
	})
}

// sentBy returns the sum with all additions that began before a position.
func (c *counter) sentBy(position int32) int64 {
	sum := c.number(c.key.initial)
	for _, p := range invokedBetween(c.additions, 0, position) {
		sum += c.number(p.Datum)
	}
	return sum
}

// acknowledgedBy returns the sum with the additions that were acknowledged by a position, and the last of them or nil.
func (c *counter) acknowledgedBy(position int32) (sum int64, last *access) {
	sum = c.number(c.key.initial)
	for _, p := range slices.Backward(invokedBetween(c.additions, 0, position)) {
		if p.Outcome != histories.Happened || p.Completed > position {
			continue
		}
		sum += c.number(p.Datum)
		if last == nil || p.Completed > last.Completed {
			last = c.key.write(p)
		}
	}
	return sum, last
}
