package model

import (
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This rule is for mutexes. It takes O(n log n) time for a given number of clients.
//
// Acquires and releases take turns, and calls of one kind are alike. So nothing is lost if each
// call takes effect as late as it can, when it completes. If it is the turn of the other kind, the
// pending call of that kind that completes first comes just before it. Calls of unknown outcome
// never complete, and so are used last. If none is pending, there is no order.
//
//	acquire  |--|
//	release        |------------|
//	acquire           |--|
//
// When the second acquire completes, the lock is held. So the pending release takes effect just before
// it. Had the release begun only after that, there would be no order.
//
// To see why, take any legal order that agrees with these choices so far. Two calls of one kind
// that are both pending can change places if the one that completes first comes first. So the
// order can use the same calls as the rule does. And it has used at least as many of each kind,
// since the rule uses a call only when that call or the next one is about to complete.

// The kinds of violations of a mutex.
const (
	violationHeld = "lock acquired while it was held"
	violationFree = "lock released while it was free"
)

// ruleMutex decides the calls of one mutex.
func ruleMutex(o *keyHistory) (Ruling, error) {
	calls := o.calls
	machine, err := newMutexMachine(o.h, o.initial, calls)
	if err != nil {
		return Ruling{}, err
	}
	var known, unknown [2][]int32 // by kind: the pending calls, in order of completion
	order := make([]int32, 0, len(calls))
	state := machine.Initial
	kind := func(i int32) int { // 0 or 1
		if calls[i].Arg == machine.Initial {
			return 1
		}
		return 0
	}
	next := int32(0)
	for _, i := range ByCompletion(calls) {
		for ; int(next) < len(calls) && calls[next].Invoked < calls[i].Completed; next++ {
			k := kind(next)
			if !calls[next].Known {
				unknown[k] = append(unknown[k], next)
				continue
			}
			at := sort.Search(len(known[k]), func(n int) bool { return calls[known[k][n]].Completed > calls[next].Completed })
			known[k] = slices.Insert(known[k], at, next)
		}
		k := kind(i)
		if len(known[k]) == 0 || known[k][0] != i {
			continue // it has taken effect
		}
		known[k] = known[k][1:]
		if calls[i].Arg != state {
			others := &known[1-k]
			if len(*others) == 0 {
				others = &unknown[1-k]
			}
			if len(*others) == 0 {
				return outOfTurn(o, machine, i), nil
			}
			order = append(order, calls[(*others)[0]].Op)
			*others = (*others)[1:]
		}
		order = append(order, calls[i].Op)
		state = calls[i].Res
	}
	return Ruling{Order: order}, nil
}

// outOfTurn proves that a call cannot take effect. It looks for the shortest time up to its end that
// contains two more calls of its kind than there are of the other kind during that time.
func outOfTurn(o *keyHistory, machine RegisterMachine, last int32) Ruling {
	calls := o.calls
	end := o.calls[last]
	var same, others []Call
	for _, c := range calls {
		if c.Arg == end.Arg && c.Completed <= end.Completed {
			same = append(same, c)
		} else if c.Arg != end.Arg && c.Invoked < end.Completed {
			others = append(others, c)
		}
	}
	slices.SortStableFunc(others, func(a, b Call) int { return int(b.Completed) - int(a.Completed) })
	during := 0
	for n := len(same) - 1; n >= 0; n-- {
		for during < len(others) && others[during].Completed > same[n].Invoked {
			during++
		}
		if len(same)-n >= during+2 {
			return tooMany(o.h, same[n:], others[:during], end, end.Arg)
		}
	}
	if machine.Initial != end.Arg && len(same) > len(others) {
		return tooMany(o.h, same, others, end, machine.Initial)
	}
	// Some of the other kind were needed for calls that are still pending.
	r := Ruling{Kind: ViolationOrder, Anchor: NoOp, Part: Part{Initial: o.h.Data.Unpack(o.initial)}}
	for _, c := range calls {
		if c.Invoked < end.Completed {
			r.Proof = append(r.Proof, c.Op)
		}
	}
	return r
}

// tooMany returns the proof that the other calls are too few to come between the calls of the same kind
// as the last one, if the mutex is in a state before them.
func tooMany(h *histories.History, same, others []Call, last Call, state uint64) Ruling {
	kind := violationHeld
	counted := " (%d acquires completed, and only %d releases can have come among them)"
	if h.Operations[last.Op].F == histories.Release {
		kind = violationFree
		counted = " (%d releases completed, and only %d acquires can have come among them)"
	}
	for n := range others {
		others[n].Forget()
	}
	r := provenViolation(kind, slices.Concat(same, others, []Call{last}))
	r.Part.Initial = h.Data.Unpack(histories.Datum(state))
	if r.Omitted > 0 {
		r.Kind += fmt.Sprintf(counted, len(same), len(others))
	} else {
		r.Final.Machine = RegisterMachine{state}
	}
	return r
}
