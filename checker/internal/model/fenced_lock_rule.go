package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The tokens of a fenced lock give the order of its operations: the acquire of a token, its
// releases, then the next token. The history is linearizable iff real time agrees.
//
//	acquire, token 1  |--|
//	acquire, token 2        |--|
//	release, token 1              |--|  succeeded
//
// The tokens put the release before the second acquire, and real time puts it after. That is a
// violation. The first two lines alone are none, since a holder may lose the lock without releasing it.
//
// A token that was released, but that no acquire returned, needs an acquire of unknown outcome.
// Such an acquire only has to begin early enough, so the first ones go to the lowest tokens.
// Other operations of unknown outcome can only raise the token, which never helps.

// The kinds of violations of a fenced lock.
const (
	violationTokenTwice = "a token was handed out twice"
	violationTokenBack  = "a token was used after a higher one"
	violationTokenEarly = "release of a token that had not been handed out"
)

// lockUse is a call that names a token.
type lockUse struct {
	token    int64
	releases int // 1 for a release, which comes after the acquire
	call     Call
}

// ruleFencedLock decides the calls of one lock in O(n log n) time.
func ruleFencedLock(o *keyHistory) (Ruling, error) {
	first, err := fencedLockModel.initialState(o.h, o.initial)
	if err != nil {
		return Ruling{}, err
	}
	var uses []lockUse
	var calls, unknown []Call // calls are the operations in the order
	for _, c := range o.calls {
		acquires := o.h.Operations[c.Op].F == histories.Acquire
		use := lockUse{call: c}
		named := false
		if acquires {
			use.token, named = o.h.Data.Unpack(histories.Datum(c.Res)).AsInt()
		} else {
			use.token, named = releasedToken(Op{Input: o.h.Data.Unpack(histories.Datum(c.Arg)), Output: o.h.Data.Unpack(histories.Datum(c.Res))})
			use.releases = 1
		}
		switch {
		case c.Known && named:
			uses = append(uses, use)
		case c.Known && acquires:
			return Ruling{}, BeyondError("the fast engine needs every acquire to return its token")
		case c.Known:
			calls = append(calls, c)
		case acquires:
			unknown = append(unknown, c)
		}
	}
	slices.SortFunc(uses, func(a, b lockUse) int {
		return cmp.Or(cmp.Compare(a.token, b.token), a.releases-b.releases, cmp.Compare(a.call.Completed, b.call.Completed))
	})

	// By level: 0 is the initial token, and then the acquire and the releases of each token.
	levels := map[int32]int32{}
	acquired := []Call{{}} // by level/2
	var orphans []Call     // the first release of each token that no acquire returned, and its acquire
	last := first.last
	for _, use := range uses {
		switch {
		case use.token < first.last, use.token == first.last && use.releases == 0:
			return o.violationOf(violationTokenBack, use.call), nil
		case use.token == last && use.releases == 0:
			return o.violationOf(violationTokenTwice, acquired[len(acquired)-1], use.call), nil
		case use.token == last:
		case use.releases == 0:
			acquired = append(acquired, use.call)
		case len(unknown) == 0:
			return o.violationOf(violationTokenEarly, append(orphans, use.call)...), nil
		default:
			acquired = append(acquired, unknown[0])
			orphans = append(orphans, use.call, unknown[0])
			levels[unknown[0].Op] = int32(2*len(acquired) - 2)
			calls = append(calls, unknown[0])
			unknown = unknown[1:]
		}
		last = use.token
		levels[use.call.Op] = int32(2*len(acquired) - 2 + use.releases)
		calls = append(calls, use.call)
	}

	slices.SortFunc(calls, byInvocation)
	stages := make([]orderStage, len(calls))
	for i := range calls {
		level, named := levels[calls[i].Op]
		stages[i] = orderStage{level, !named}
	}
	order, endedFirst, beganLater := inStages(calls, stages)
	if endedFirst == noCall {
		return Ruling{Order: order}, nil
	}
	proof := []Call{calls[endedFirst], calls[beganLater]}
	high, low := stages[endedFirst].level/2, stages[beganLater].level/2
	for _, token := range []int32{high, low} {
		if token > 0 {
			proof = append(proof, acquired[token])
		}
	}
	switch {
	case !calls[beganLater].Known: // the earlier unknown acquires are needed for lower tokens
		n := slices.Index(orphans, calls[beganLater])
		return o.violationOf(violationTokenEarly, append(orphans[:n:n], proof...)...), nil
	case high == low:
		return o.violationOf(violationTokenEarly, proof...), nil
	}
	return o.violationOf(violationTokenBack, proof...), nil
}
