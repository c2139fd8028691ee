package model

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This rule is for counters to which every addition adds the same amount. It takes O(n
// log n) time for a given number of clients.
//
// The result of a read shows how many additions had taken effect. So the reads are ordered by their
// results, with a known number of additions between neighbours. An addition can come before a read
// unless it began after the end of that read or of a later one in this order. It must come before it if
// it completed before that read, or an earlier one, began. All additions are alike. So the places are
// filled from the first read on, each time with the additions that can go there and completed first;
// additions of unknown outcome, which are optional, come last.

// The kinds of violations of a counter.
const (
	violationNoSum   = "value that no set of additions gives"
	violationTooMuch = "read of more than had been added"
	violationTooFew  = "addition missing from a read"
	violationBack    = "counter went back"
)

// counterRule is the working memory of the rule.
type counterRule struct {
	calls   []Call
	initial uint64
	step    uint64       // what is added every time
	reads   []uint64     // how many additions each needs, and its call; in this order
	stages  []orderStage // by call
}

// ruleCounter decides the calls of one counter, or returns why it cannot.
func ruleCounter(ctx context.Context, o *keyHistory) (Ruling, error) {
	calls := o.calls
	machine, err := newCounterMachine(o.h, o.initial, calls)
	if err != nil {
		return Ruling{}, err
	}
	c := counterRule{calls: calls, initial: machine.initial, stages: make([]orderStage, len(calls))}
	if !c.findStep() {
		return ruleSums(ctx, o)
	}
	for i := range calls {
		if calls[i].Action != ActRead {
			continue
		}
		sum := int64(calls[i].Res - c.initial)
		step := int64(c.step)
		if sum%step != 0 || sum/step < 0 {
			return c.inventedReadViolation(violationNoSum, int32(i)), nil
		}
		if sum/step > int64(len(calls)) {
			return c.inventedReadViolation(violationTooMuch, int32(i)), nil
		}
		c.reads = append(c.reads, uint64(sum/step)<<32|uint64(i))
	}
	c.reads, _ = sortByHigh(c.reads, nil)
	if r := c.assignStages(); r.Kind != "" {
		return r, nil
	}
	order, over, began := inStages(calls, c.stages)
	if over != noCall {
		return c.tooFew(began), nil
	}
	return Ruling{Order: order}, nil
}

// findStep finds the amount of every addition; additions of nothing do not count. It
// reports false if the amounts differ, or are too large.
func (c *counterRule) findStep() bool {
	additions := int64(0)
	for i := range c.calls {
		if !c.changesCounter(i) {
			continue
		}
		if additions++; additions > 1 && c.calls[i].Arg != c.step {
			return false
		}
		c.step = c.calls[i].Arg
	}
	if additions == 0 {
		c.step = 1
	}
	step := int64(c.step)
	maxStep := 1 << 62 / (additions + 1)
	return -maxStep <= step && step <= maxStep
}

// changesCounter reports whether a call changes the counter.
func (c *counterRule) changesCounter(i int) bool {
	return c.calls[i].Action == actAdd && c.calls[i].Arg != 0
}

// assignStages assigns a stage to every call.
func (c *counterRule) assignStages() Ruling {
	for i := range c.calls {
		// Additions that no read needs come after all reads, and an addition of nothing
		// at any time.
		c.stages[i].later = true
		if c.changesCounter(i) {
			c.stages[i] = orderStage{level: int32(2 * len(c.reads))}
		}
	}
	first := c.firstToEnd()
	next := 0                   // the calls before it can come before the current read
	var ready, unknown []uint64 // the additions among these that have no place yet, by their ends
	placed := 0                 // additions
	for n, word := range c.reads {
		for ; next < len(c.calls) && c.calls[next].Invoked < c.calls[first[n]].Completed; next++ {
			if !c.changesCounter(next) {
				continue
			}
			addition := uint64(c.calls[next].Completed)<<32 | uint64(next)
			if c.calls[next].Known {
				ready = append(ready, addition)
			} else {
				unknown = append(unknown, addition)
			}
		}
		slices.Sort(ready)
		for _, some := range []*[]uint64{&ready, &unknown} {
			for ; placed < int(word>>32) && len(*some) > 0; placed++ {
				c.stages[uint32((*some)[0])].level = int32(2 * n)
				*some = (*some)[1:]
			}
		}
		if placed < int(word>>32) {
			return c.inventedReadViolation(violationTooMuch, first[n])
		}
		c.stages[uint32(word)] = orderStage{level: int32(2*n + 1)}
	}
	return Ruling{}
}

// firstToEnd returns, for each read, which of it and all later ones in the order
// completed first.
func (c *counterRule) firstToEnd() []int32 {
	first := make([]int32, len(c.reads))
	for n := len(c.reads) - 1; n >= 0; n-- {
		first[n] = int32(uint32(c.reads[n]))
		if n+1 < len(first) && c.calls[first[n+1]].Completed < c.calls[first[n]].Completed {
			first[n] = first[n+1]
		}
	}
	return first
}

// tooFew returns the violation of a read that returned less than the additions that
// completed before it began. The clearest proof uses the last read before it and the
// additions since then.
func (c *counterRule) tooFew(read int32) Ruling {
	r := &c.calls[read]
	next := read
	var between []int32
	since := func(sum uint64, position, anchor int32) Ruling {
		for ; next > 0 && c.calls[next-1].Invoked > position; next-- {
			if c.changesCounter(int(next-1)) && c.calls[next-1].Completed < r.Invoked {
				between = append(between, next-1)
			}
		}
		enough := int(int64(r.Res-sum)/int64(c.step)) + 1
		if enough > len(between) {
			return Ruling{}
		}
		if enough > 2*MaxLoose {
			// Too many to follow. One is a violation if the others alone make up what was
			// read.
			return c.violationOf(violationTooFew, r.Res, between[0], read)
		}
		v := c.violationOf(violationBack, sum, read)
		if enough > 0 {
			v = c.violationOf(violationTooFew, sum, append(between[:enough], read)...)
		}
		v.Anchor = anchor
		return v
	}
	for _, i := range slices.Backward(ByCompletion(c.calls)) {
		if before := &c.calls[i]; before.Action == ActRead && before.Completed < r.Invoked {
			if v := since(before.Res, before.Completed, before.Op); v.Kind != "" {
				return v
			}
		}
	}
	return since(c.initial, -1, NoOp)
}

// violationOf returns the violation that some calls form by themselves, if the counter
// starts with what the others added to it.
func (c *counterRule) violationOf(kind string, initial uint64, calls ...int32) Ruling {
	r := Ruling{Kind: kind, Part: Part{Initial: histories.Int(int64(initial))}, Anchor: NoOp}
	for _, i := range calls {
		r.Proof = append(r.Proof, c.calls[i].Op)
	}
	return r
}

// inventedReadViolation returns the violation of a read that the additions begun so far cannot explain.
func (c *counterRule) inventedReadViolation(kind string, read int32) Ruling {
	r := c.violationOf(kind, c.initial, read)
	r.Invented = true
	return r
}
