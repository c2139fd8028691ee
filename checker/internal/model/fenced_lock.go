package model

import (
	"cmp"
	"fmt"
	"math"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// FencedLock is a lock whose acquires return rising tokens.
var FencedLock = completeDefinition(&fencedLockModel, Model{
	rule: withoutContext(ruleFencedLock),
	Evidence: func(_ *histories.History, op *histories.Operation, started bool) Evidence {
		return evidenceOf(op.F == histories.Acquire || op.Argument != NilDatum, started)
	},
	Lacking: "no two tokens of one lock to compare; set --initial to the last token before the history",
})

var fencedLockModel = Definition[fencedLock]{
	Name:    "fenced-lock",
	Updates: functions.Names(functions.Acquire, functions.Release),
	Start: func(v histories.Value) (fencedLock, error) {
		if v.IsNil() {
			return fencedLock{last: noToken}, nil
		}
		if n, ok := v.AsInt(); ok {
			return fencedLock{last: n}, nil
		}
		return fencedLock{}, fmt.Errorf("expected the last token that was given, found %v", v)
	},
	Refuse: func(op Op) error {
		if op.F != "release" || op.Input.IsNil() || op.Input.Kind() == histories.IntKind {
			return nil
		}
		if _, named := releasedToken(op); !named {
			return fmt.Errorf("expected a release to have its token, an integer, or no value, found %v", op.Input)
		}
		return nil
	},
	Step: func(l fencedLock, op Op) (fencedLock, bool) {
		token, told := op.Output.AsInt()
		if op.F == "release" {
			if token, told = releasedToken(op); !told {
				return l, true
			}
			return fencedLock{token, false}, token == l.last || (l.guessed && token > l.last)
		}
		if !told {
			return fencedLock{l.last + 1, true}, l.last < math.MaxInt64
		}
		return fencedLock{token, false}, token > l.last
	},
}

// releasedToken returns the token that a release names, also as 7.0 or "7". As with a write, the
// answer counts only if the request has no value.
func releasedToken(op Op) (token int64, named bool) {
	return histories.LogKey(cmp.Or(op.Input, op.Output)).AsInt()
}

// noToken is the last token of a lock that has given none.
const noToken = math.MinInt64

// fencedLock is the last token, or the least that it can be if no client received it.
type fencedLock struct {
	last    int64
	guessed bool
}
