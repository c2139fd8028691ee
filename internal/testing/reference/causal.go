package reference

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// IsCausal reports whether a history of registers is CC or, if convergent is set, CCv (Bouajjani et al. 2017).
// It tries every choice of the writes that reads saw, and every order. Versions say which write a read saw.
// For CCv they also rise along the order.
func IsCausal(h *histories.History, convergent bool) bool {
	s, start := newSearch(h, Question{Sequential: true, Path: -1})
	c := &causalGuess{search: s, start: start, convergent: convergent, source: make([]int, len(s.ops))}
	for happened := range uint64(1) << len(s.ops) {
		c.happened = happened
		if c.hasAllThatHappened() && c.chooseSources(0) {
			return true
		}
	}
	return false
}

// causalGuess is one guess at which operations happened, and at the write that each read saw.
type causalGuess struct {
	*search
	start      []register
	convergent bool
	happened   uint64
	source     []int    // by operation; initialValue, or the operation itself if it reads nothing
	past       []uint64 // by operation
}

const initialValue = -1

func hasBit(set uint64, i int) bool { return set>>i&1 == 1 }

func (c *causalGuess) hasAllThatHappened() bool {
	for i, op := range c.ops {
		if op.Outcome == histories.Happened && !hasBit(c.happened, i) {
			return false
		}
	}
	return true
}

func valuesOf(op *histories.Operation) (seen, written histories.Datum) {
	if op.F == histories.CAS {
		return op.Argument, op.Result
	}
	return op.Result, op.Argument
}

func (c *causalGuess) chooseSources(i int) bool {
	if i == len(c.ops) {
		return c.explainsHistory()
	}
	op := c.ops[i]
	if op.F == histories.Write || !hasBit(c.happened, i) {
		c.source[i] = i
		return c.chooseSources(i + 1)
	}
	seen, _ := valuesOf(op)
	c.source[i] = initialValue
	if seen == c.start[op.Key].value && c.chooseSources(i+1) {
		return true
	}
	for w, write := range c.ops {
		_, written := valuesOf(write)
		c.source[i] = w
		if w != i && c.writesKey(w, op.Key) && written == seen && c.chooseSources(i+1) {
			return true
		}
	}
	return false
}

func (c *causalGuess) writesKey(i int, key int32) bool {
	return hasBit(c.happened, i) && c.ops[i].F != histories.Read && c.ops[i].Key == key
}

func (c *causalGuess) findPasts() {
	c.past = transitiveClosure(len(c.ops), func(first, second int) bool {
		isSession := first < second && c.ops[first].Process == c.ops[second].Process
		return hasBit(c.happened, first) && hasBit(c.happened, second) && first != second && (isSession || c.source[second] == first)
	})
}

func (c *causalGuess) explainsHistory() bool {
	c.findPasts()
	if !c.agreeOnVersions() {
		return false
	}
	if c.convergent {
		return someOrder(c.happened, c.past, func(order []int) bool {
			return c.versionsRise(order) && !slices.ContainsFunc(order, func(i int) bool { return !c.sawLast(i, order) })
		})
	}
	for i := range c.ops {
		if hasBit(c.past[i], i) || !someOrder(c.past[i], c.past, func(order []int) bool { return c.sawLast(i, order) }) {
			return false
		}
	}
	return true
}

// sawLast reports whether an operation saw the last write to its key that is in its past.
func (c *causalGuess) sawLast(i int, order []int) bool {
	last := initialValue
	for _, w := range order {
		if hasBit(c.past[i], w) && c.writesKey(w, c.ops[i].Key) {
			last = w
		}
	}
	return c.source[i] == i || c.source[i] == last
}

// toldVersions returns the versions that a write and its readers were told, each once.
func (c *causalGuess) toldVersions(write int, key int32) (versions []int64) {
	for i, op := range c.ops {
		isReader := op.F == histories.Read && c.source[i] == write && op.Key == key
		if (i == write || isReader) && op.Version != untold && !slices.Contains(versions, op.Version) {
			versions = append(versions, op.Version)
		}
	}
	return versions
}

// agreeOnVersions reports whether each write has one version, and the initial value one that is older.
func (c *causalGuess) agreeOnVersions() bool {
	for i, op := range c.ops {
		initial := c.toldVersions(initialValue, op.Key)
		if len(initial) > 1 {
			return false
		}
		if !c.writesKey(i, op.Key) {
			continue
		}
		own := c.toldVersions(i, op.Key)
		_, written := valuesOf(op)
		switch {
		case len(own) > 1:
			return false
		case len(own) == 0 || len(initial) == 0:
		case own[0] < initial[0], own[0] == initial[0] && written != c.start[op.Key].value:
			return false
		}
	}
	return true
}

// versionsRise reports whether the writes can have their versions in an order.
func (c *causalGuess) versionsRise(order []int) bool {
	states := make([][]register, len(c.start))
	for key, start := range c.start {
		states[key] = start.withReportedVersion(append(c.toldVersions(initialValue, int32(key)), untold)[0])
	}
	for n, i := range order {
		write := *c.ops[i]
		if write.F == histories.Read {
			continue
		}
		if slices.ContainsFunc(order[n:], func(later int) bool { return c.isEarlierRevision(c.ops[later], &write) }) {
			return false
		}
		_, write.Argument = valuesOf(&write)
		write.F = histories.Write
		write.Outcome = histories.Happened
		write.Version = append(c.toldVersions(i, write.Key), untold)[0]
		var next []register
		for _, state := range states[write.Key] {
			next = append(next, c.statesAfter(state, &write)...)
		}
		if len(next) == 0 {
			return false
		}
		states[write.Key] = next
	}
	return true
}

// transitiveClosure returns for each of n things the set of the things that come before it, directly or through others.
func transitiveClosure(n int, isDirectlyBefore func(first, second int) bool) []uint64 {
	past := make([]uint64, n)
	for first := range n {
		for second := range n {
			if isDirectlyBefore(first, second) {
				past[second] |= 1 << first
			}
		}
	}
	for middle := range n {
		for last := range n {
			if hasBit(past[last], middle) {
				past[last] |= past[middle]
			}
		}
	}
	return past
}

// someOrder reports whether a test passes for an order of a set in which each member follows its past.
func someOrder(set uint64, past []uint64, passes func(order []int) bool) bool {
	var extend func(order []int, left uint64) bool
	extend = func(order []int, left uint64) bool {
		for i := range past {
			if hasBit(left, i) && past[i]&left == 0 && extend(append(order, i), left&^(1<<i)) {
				return true
			}
		}
		return left == 0 && passes(order)
	}
	return extend(make([]int, 0, len(past)), set)
}

// HasNoBadPattern is IsCausal for longer histories, in which each value is written once, and nothing has a
// version. It looks for the bad patterns of the same paper.
func HasNoBadPattern(h *histories.History, convergent bool) bool {
	s, start := newSearch(h, Question{Sequential: true, Path: -1})
	c := &causalGuess{search: s, start: start, source: make([]int, len(s.ops))}
	for i, op := range slices.Backward(c.ops) {
		c.source[i] = i
		if op.Outcome == histories.Happened {
			c.happened |= 1 << i
		}
		if op.F != histories.Read {
			continue
		}
		c.source[i] = slices.IndexFunc(c.ops, func(w *histories.Operation) bool { return w.F == histories.Write && w.Argument == op.Result })
		if c.source[i] != initialValue {
			c.happened |= 1 << c.source[i]
		}
	}
	c.findPasts()
	older := make([]uint64, len(c.ops)) // by write: the writes that its readers passed over
	for i, op := range c.ops {
		for w := range c.ops {
			if source := c.source[i]; source != i && source != w && hasBit(c.past[i], w) && c.writesKey(w, op.Key) {
				if source == initialValue || hasBit(c.past[w], source) {
					return false
				}
				older[source] |= 1 << w
			}
		}
	}
	order := transitiveClosure(len(c.ops), func(first, second int) bool {
		return hasBit(c.past[second], first) || (convergent && hasBit(older[second], first))
	})
	for i := range order {
		if hasBit(order[i], i) {
			return false
		}
	}
	return true
}
