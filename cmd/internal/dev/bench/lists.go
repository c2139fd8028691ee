//go:build unix

package main

import (
	"context"
	"maps"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lists has the elements of each key as text.
type lists map[histories.Value]string

// step returns the state after a transaction, if it read what is there.
func (before lists) step(steps []histories.Value) (bool, lists) {
	after := maps.Clone(before)
	for _, step := range steps {
		parts, _ := step.Elements()
		key, text := parts[1], parts[2].EDN()
		if parts[0] == histories.String("append") {
			after[key] = strings.TrimPrefix(after[key]+" "+text, " ")
		} else if text != "["+after[key]+"]" {
			return false, nil
		}
	}
	return true, after
}

// porcupineOnLists checks the transactions of a txnStore, all of which commit. The checker
// has no model of lists that it could give to porcupine.
func porcupineOnLists(ctx context.Context, h *histories.History) (verdicts.Answer, error) {
	var ops []porcupine.Operation
	for _, op := range h.Operations {
		steps, _ := h.Data.Unpack(op.Result).Elements()
		ops = append(ops, porcupine.Operation{Input: steps, Call: int64(op.Invoked), Return: int64(op.Completed)})
	}
	holds := porcupine.CheckOperations(porcupine.Model{
		Init:  func() any { return lists{} },
		Equal: func(a, b any) bool { return maps.Equal(a.(lists), b.(lists)) },
		Step: func(state, steps, _ any) (bool, any) {
			if ctx.Err() != nil {
				return false, state // every step fails, so the search ends soon
			}
			return state.(lists).step(steps.([]histories.Value))
		},
	}, ops)
	switch {
	case holds:
		return verdicts.Holds, nil
	case ctx.Err() != nil:
		return verdicts.Undecided, nil
	}
	return verdicts.Violated, nil
}
