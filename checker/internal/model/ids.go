package model

import (
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

var uniqueIDs = Definition[histories.Value]{
	Name:    "unique-ids",
	Updates: []string{Generate},
	Start: func(v histories.Value) (histories.Value, error) {
		taken, ok := v.Elements()
		if !ok && !v.IsNil() {
			return v, fmt.Errorf("expected a list of ids, found %v", v)
		}
		return histories.Set(taken...), nil
	},
	Refuse: func(op Op) error {
		if op.Known && op.Output.IsNil() {
			return errors.New("expected an id, found none")
		}
		return nil
	},
	Step: func(state histories.Value, op Op) (histories.Value, bool) {
		taken, _ := state.Elements()
		return histories.Set(append(taken, op.Output)...), op.Known && !slices.Contains(taken, op.Output)
	},
}

const Generate = "generate"

// RepeatedID returns the operations that show the first id that was handed out again, or nil.
// Order does not matter for ids, so only these need a search.
func RepeatedID(h *histories.History, ops []int32, initial histories.Datum) []int32 {
	first := map[histories.Datum]int32{}
	h.Data.Unpack(initial).EachElement(func(v histories.Value) {
		if id, ok := h.Data.Find(v); ok {
			first[id] = NoOp
		}
	})
	for _, i := range ops {
		op := &h.Operations[i]
		switch other, again := first[op.Result]; {
		case op.Outcome != histories.Happened:
		case !again:
			first[op.Result] = i
		case other == NoOp:
			return []int32{i}
		default:
			return []int32{other, i}
		}
	}
	return nil
}
