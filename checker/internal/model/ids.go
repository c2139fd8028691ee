package model

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// UniqueIDs hands out ids, each once.
var UniqueIDs = completeDefinition(&uniqueIDs, Model{
	Narrow: RepeatedID, Violation: "an id was handed out twice",
	Evidence: func(_ *histories.History, _ *histories.Operation, started bool) Evidence {
		return evidenceOf(true, started)
	},
	Lacking: "no two ids to compare",
})

// An id is a name, so 7, 7.0 and "7" are the same id.
var uniqueIDs = Definition[histories.Value]{
	Name:    "unique-ids",
	Updates: functions.Names(functions.Generate),
	Start: func(v histories.Value) (histories.Value, error) {
		taken, ok := v.Elements()
		if !ok && !v.IsNil() {
			return v, fmt.Errorf("expected a list of ids, found %v", v)
		}
		for n, id := range taken {
			taken[n] = histories.LogKey(id)
		}
		return histories.Set(taken...), nil
	},
	Step: func(state histories.Value, op Op) (histories.Value, bool) {
		taken, _ := state.Elements()
		id := histories.LogKey(op.Output)
		return histories.Set(append(taken, id)...), op.Known && !slices.Contains(taken, id)
	},
}

const Generate = "generate"

// RepeatedID returns the operations that show the first id that was handed out again, or nil.
// Order does not matter for ids, so only these need a search: if all ids differ from each other and
// from the initial ones, every order is legal, and otherwise none is. An operation of unknown
// outcome returned no id, and can be left out.
func RepeatedID(h *histories.History, ops []int32, initial histories.Datum) []int32 {
	first := map[histories.Datum]int32{}
	data := h.Data.Fork()
	h.Data.Unpack(initial).EachElement(func(v histories.Value) { first[data.Pack(histories.LogKey(v))] = NoOp })
	for _, i := range ops {
		op := &h.Operations[i]
		id := op.Result
		if v := data.Unpack(id); v.Kind() != histories.IntKind && histories.LogKey(v) != v {
			id = data.Pack(histories.LogKey(v))
		}
		switch other, again := first[id]; {
		case op.Outcome != histories.Happened:
		case !again:
			first[id] = i
		case other == NoOp:
			return []int32{i}
		default:
			return []int32{other, i}
		}
	}
	return nil
}
