package model

import "slices"

// A proof is made small by forgetting the outcomes of operations. See witness.go in package
// linear.

// MaxLoose is how many loose operations a witness may have, not counting the operations that the
// rest proves to have happened. Each may take effect at any time or never, so each
// doubles the orders to follow, for a person as for porcupine. A witness that would have
// more keeps some of them as they are.
const MaxLoose = 8

// ForgetRange forgets the known calls of a range, except the call of the operation kept.
func ForgetRange(calls []Call, from, to int, kept int32) (out []Call, forgot bool) {
	out = make([]Call, 0, len(calls))
	for i, c := range calls {
		isInRange := from <= i && i < to
		if isInRange && c.Known && c.Op != kept {
			forgot = true
			if c.IsRead() {
				continue
			}
			c.Forget()
		}
		out = append(out, c)
	}
	return out, forgot
}

// Sweep removes the forgotten updates whose values were never returned or expected: they
// could be left out of every legal order.
func Sweep(m Machine, calls []Call) []Call {
	for {
		q := Program{Calls: calls, Machine: m}
		useful := q.Observable()
		kept := slices.DeleteFunc(slices.Clone(calls), func(c Call) bool { return !c.Known && !useful(&c) })
		if _, register := m.(RegisterMachine); register {
			kept = withoutSpare(kept)
		}
		if len(kept) == len(calls) {
			return calls
		}
		calls = kept
	}
}

// Observable returns a function that reports which open calls can matter. In a register,
// an update whose value was never returned, and never expected by a cas, can be left out
// of every legal order, so an open one may be forgotten. In a queue the same is true of
// an enqueue whose element no known dequeue returned: the elements behind it were never
// reached, or else some unknown dequeue took it, which can be left out as well. A
// transaction on registers can be left out if none of its writes was read.
func (p *Program) Observable() func(*Call) bool {
	versions := false
	switch m := p.Machine.(type) {
	case RegisterMachine:
	case *VersionedMachine:
		if m.counted { // an unseen update may still have made a version
			return func(*Call) bool { return true }
		}
		versions = true
	case *registersMachine:
		return m.seenBy(p.Calls)
	case *queueMachine:
		taken := map[uint64]bool{}
		for i := range p.Calls {
			if c := &p.Calls[i]; c.Action == actDequeue && c.Known {
				taken[c.Res] = true
			}
		}
		return func(c *Call) bool { return c.Action == actDequeue || taken[c.Arg] }
	default:
		return func(*Call) bool { return true }
	}
	seen := map[uint64]bool{}
	for i := range p.Calls {
		if value, ok := p.Calls[i].Needs(); ok {
			seen[value] = true
		}
	}
	return func(c *Call) bool {
		if c.Action == ActCAS {
			return seen[c.Res] && (c.Arg != c.Res || versions)
		}
		return seen[c.Arg]
	}
}

// withoutSpare keeps only MaxLoose forgotten writes of a value, or as many as calls need that
// value. The first invoked can do all that the others can.
func withoutSpare(calls []Call) []Call {
	needs := map[uint64]int{}
	writes := map[uint64]int{}
	for _, c := range calls {
		if value, ok := c.Needs(); ok {
			needs[value]++
		}
	}
	kept := calls[:0]
	for _, c := range calls {
		if !c.Known && c.Action == ActWrite {
			if writes[c.Arg]++; writes[c.Arg] > max(needs[c.Arg], MaxLoose) {
				continue
			}
		}
		kept = append(kept, c)
	}
	return kept
}
