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
	key                    *keyView
	additions              []written.Entry
	onlyGrows, countsByOne bool
	explanations           map[*access]sumExplanation
}

// maxCombinedAdditions is the number of additions up to which all their combinations are tried.
const maxCombinedAdditions = 12

// sumExplanation is what all combinations of additions that make a sum have in common. Bit n stands for the nth addition.
type sumExplanation struct {
	inAll, inSome uint
	// isTried is set if the additions were few enough, and isPossible if some combination makes the sum.
	isTried, isPossible bool
}

func newCounter(k *keyView) *counter {
	c := &counter{key: k, onlyGrows: true, explanations: map[*access]sumExplanation{}, additions: k.writes}
	c.countsByOne = true
	sum := max(0, c.toInt(k.initial))
	for _, entry := range k.writes {
		amount := c.toInt(entry.Datum)
		sum += amount
		c.countsByOne = c.countsByOne && amount == 1
		c.onlyGrows = c.onlyGrows && amount >= 0 && sum >= 0 // a sum that overflows goes down
	}
	return c
}

func (c *counter) toInt(x histories.Datum) int64 {
	n, _ := c.key.History.Data.Unpack(x).AsInt()
	return n
}

func (c *counter) explainSum(read *access) sumExplanation {
	found, isKnown := c.explanations[read]
	begun := invokedBetween(c.additions, 0, read.Completed)
	if isKnown || len(begun) > maxCombinedAdditions {
		return found
	}
	found = sumExplanation{inAll: ^uint(0), isTried: true}
	sums := []int64{c.toInt(c.key.initial)} // by combination
	for _, entry := range begun {
		for _, sum := range sums {
			sums = append(sums, sum+c.toInt(entry.Datum))
		}
	}
	for combination, sum := range sums {
		if sum == c.toInt(read.datum) {
			found.isPossible = true
			found.inAll &= uint(combination)
			found.inSome |= uint(combination)
		}
	}
	c.explanations[read] = found
	return found
}

func (c *counter) bitOf(write *access) uint {
	return 1 << countInvokedBefore(c.additions, write.Invoked)
}

func (c *counter) has(read, write *access) bool {
	found := c.explainSum(read)
	return found.isPossible && found.inAll&c.bitOf(write) != 0
}

func (c *counter) lacks(read, write *access) bool {
	found := c.explainSum(read)
	return found.isPossible && found.inSome&c.bitOf(write) == 0
}

func (c *counter) isOlder(a, b *access) bool {
	return c.onlyGrows && c.toInt(a.datum) < c.toInt(b.datum)
}

func (c *counter) covers(a, b *access) bool { return c.onlyGrows && !c.isOlder(a, b) }

func (c *counter) firstLackedWrite(read *access, fits func(*access) bool) *access {
	for _, entry := range c.additions[:min(len(c.additions), maxCombinedAdditions)] {
		if write := c.key.writeAccess(entry); read.lacks(write) && write.proofOfEffect() != nil && fits(write) {
			return write
		}
	}
	return nil
}

func (c *counter) newestWriteIn(read *access) *access {
	if found := c.explainSum(read); found.isPossible && found.inAll != 0 {
		return c.key.writeAccess(c.additions[bits.Len(found.inAll)-1])
	}
	return nil
}

func (c *counter) findUnwrittenValue(read *access) (histories.Value, bool) {
	if found := c.explainSum(read); found.isTried {
		return read.value(), !found.isPossible
	}
	sum := c.toInt(read.datum)
	return read.value(), c.onlyGrows && (sum < c.toInt(c.key.initial) || sum > c.sumSentBy(read.Completed))
}

// mayFallAfter reports whether the sum can get below that of the additions which were acknowledged by a position.
func (c *counter) mayFallAfter(position int32) bool {
	return !c.onlyGrows && slices.ContainsFunc(c.additions, func(entry written.Entry) bool {
		return c.toInt(entry.Datum) < 0 && (entry.Outcome != histories.Happened || entry.Completed > position)
	})
}

// sumSentBy returns the sum with all additions that began before a position.
func (c *counter) sumSentBy(position int32) int64 {
	sum := c.toInt(c.key.initial)
	for _, entry := range invokedBetween(c.additions, 0, position) {
		sum += c.toInt(entry.Datum)
	}
	return sum
}

// sumAcknowledgedBy returns the sum with the additions that were acknowledged by a position, and the last of them or nil.
func (c *counter) sumAcknowledgedBy(position int32) (sum int64, last *access) {
	sum = c.toInt(c.key.initial)
	for _, entry := range slices.Backward(invokedBetween(c.additions, 0, position)) {
		if entry.Outcome != histories.Happened || entry.Completed > position {
			continue
		}
		sum += c.toInt(entry.Datum)
		if last == nil || entry.Completed > last.Completed {
			last = c.key.writeAccess(entry)
		}
	}
	return sum, last
}
