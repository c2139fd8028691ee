package narrate

import (
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// counter implements the interface semantics for a key to which numbers are added: it says which
// additions a read includes or lacks. A sum does not name its additions, but if there are few, they
// can often be deduced. After additions of 1, 10 and 100, the sum 101 must lack the 10.
//
// An access is one read or addition, and a written.Entry is the same in the compact form of the
// index. Positions are indexes of events in the history.
type counter struct {
	key       *keyView
	additions []written.Entry
	// onlyGrows is set if no addition is negative and the sum cannot overflow. countsByOne is set
	// if every addition is 1.
	onlyGrows, countsByOne bool
	// explanations caches the results of explainSum.
	explanations map[*access]sumExplanation
}

// maxCombinedAdditions is the most additions for which explainSum tries all combinations.
const maxCombinedAdditions = 12

// sumExplanation summarizes the combinations of additions that add up to the sum which a read returned.
type sumExplanation struct {
	// inAll has the additions that are in every such combination, and inSome the additions that are
	// in at least one. Bit n stands for the nth addition.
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

// explainSum tries every combination of the additions that began before a read ended. It returns
// the zero value if there are too many.
func (c *counter) explainSum(read *access) sumExplanation {
	explanation, isCached := c.explanations[read]
	begun := written.InvokedBetween(c.additions, 0, read.Completed)
	if isCached || len(begun) > maxCombinedAdditions {
		return explanation
	}
	const allAdditions = ^uint(0)
	explanation = sumExplanation{inAll: allAdditions, isTried: true}
	// sums is indexed by the bits of a combination. Each addition doubles it: first come the sums
	// without that addition, and then the same sums with it.
	sums := []int64{c.toInt(c.key.initial)}
	for _, entry := range begun {
		for _, sum := range sums {
			sums = append(sums, sum+c.toInt(entry.Datum))
		}
	}
	for combination, sum := range sums {
		if sum == c.toInt(read.datum) {
			explanation.isPossible = true
			explanation.inAll &= uint(combination)
			explanation.inSome |= uint(combination)
		}
	}
	c.explanations[read] = explanation
	return explanation
}

// bitOf returns the bit that stands for an addition in a sumExplanation.
func (c *counter) bitOf(write *access) uint {
	return 1 << written.CountInvokedBefore(c.additions, write.Invoked)
}

// has reports whether every combination that makes a read's sum includes an addition.
func (c *counter) has(read, write *access) bool {
	explanation := c.explainSum(read)
	return explanation.isPossible && explanation.inAll&c.bitOf(write) != 0
}

// lacks reports whether some combination makes a read's sum, but none that includes an addition.
func (c *counter) lacks(read, write *access) bool {
	explanation := c.explainSum(read)
	return explanation.isPossible && explanation.inSome&c.bitOf(write) == 0
}

// isOlder reports whether read lacks an addition that the other read has. A lower sum shows that only
// if the counter never goes down.
func (c *counter) isOlder(read, other *access) bool {
	return c.onlyGrows && c.toInt(read.datum) < c.toInt(other.datum)
}

// covers reports whether read is at least as new as the other read.
func (c *counter) covers(read, other *access) bool { return c.onlyGrows && !c.isOlder(read, other) }

// firstLackedWrite returns the first addition that took effect, that a read lacks, and for which fits
// returns true, or nil. It examines only the additions that explainSum can combine.
func (c *counter) firstLackedWrite(read *access, fits func(*access) bool) *access {
	for _, entry := range c.additions[:min(len(c.additions), maxCombinedAdditions)] {
		if write := c.key.writeAccess(entry); read.lacks(write) && write.proofOfEffect() != nil && fits(write) {
			return write
		}
	}
	return nil
}

// newestWriteIn returns the last addition that a read certainly includes, or nil.
func (c *counter) newestWriteIn(read *access) *access {
	if explanation := c.explainSum(read); explanation.isPossible && explanation.inAll != 0 {
		return c.key.writeAccess(c.additions[bits.Len(explanation.inAll)-1])
	}
	return nil
}

// findUnwrittenValue returns a read's sum, and whether no combination of additions makes that sum. If
// there are too many combinations to try, it checks only that the sum is within their range.
func (c *counter) findUnwrittenValue(read *access) (histories.Value, bool) {
	if explanation := c.explainSum(read); explanation.isTried {
		return read.value(), !explanation.isPossible
	}
	sum := c.toInt(read.datum)
	return read.value(), c.onlyGrows && (sum < c.toInt(c.key.initial) || sum > c.sumSentBy(read.Completed))
}

// mayFallAfter reports whether the sum can drop below sumAcknowledgedBy(position), because a
// negative addition had not been acknowledged by then.
func (c *counter) mayFallAfter(position int32) bool {
	return !c.onlyGrows && slices.ContainsFunc(c.additions, func(entry written.Entry) bool {
		return c.toInt(entry.Datum) < 0 && (entry.Outcome != histories.Happened || entry.Completed > position)
	})
}

// sumSentBy returns the initial value plus all additions that began before a position.
func (c *counter) sumSentBy(position int32) int64 {
	sum := c.toInt(c.key.initial)
	for _, entry := range written.InvokedBetween(c.additions, 0, position) {
		sum += c.toInt(entry.Datum)
	}
	return sum
}

// sumAcknowledgedBy returns the initial value plus the additions that were acknowledged by a
// position. last is the addition that was acknowledged last, or nil.
func (c *counter) sumAcknowledgedBy(position int32) (sum int64, last *access) {
	sum = c.toInt(c.key.initial)
	for _, entry := range slices.Backward(written.InvokedBetween(c.additions, 0, position)) {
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
