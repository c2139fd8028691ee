package model

import (
	"fmt"
	"math"

	"github.com/stalemate-io/stalemate/histories"
)

var fencedLockModel = Definition[fencedLock]{
	Name:    "fenced-lock",
	Updates: []string{"acquire", "release"},
	Start: func(v histories.Value) (fencedLock, error) {
		if v.IsNil() {
			return fencedLock{last: math.MinInt64}, nil
		}
		if n, ok := v.AsInt(); ok {
			return fencedLock{last: n}, nil
		}
		return fencedLock{}, fmt.Errorf("expected the last token that was given, found %v", v)
	},
	Refuse: func(op Op) error {
		if _, ok := op.Output.AsInt(); op.F == "acquire" && op.Known && !ok {
			return fmt.Errorf("expected an acquire to return its token, an integer, found %v", op.Output)
		}
		return nil
	},
	Step: func(l fencedLock, op Op) (fencedLock, bool) {
		token, told := op.Output.AsInt()
		if op.F == "release" {
			if token, told = op.Input.AsInt(); !told {
				return l, true
			}
			return fencedLock{token, false}, token == l.last || l.guessed && token > l.last
		}
		if !told {
			return fencedLock{l.last + 1, true}, true
		}
		return fencedLock{token, false}, token > l.last
	},
}

// fencedLock is the last token, or the least that it can be if no client received it.
type fencedLock struct {
	last    int64
	guessed bool
}
