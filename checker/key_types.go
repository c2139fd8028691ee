package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// The keys 7, 7.0 and "7" are different values, and so are :x and "x". But mostly a recorder has
// written one key in two ways. Each would be a separate object, so that a read of one could miss
// every write to the other.

// stepKeys returns the keys in the steps of transactions.
func stepKeys(h *histories.History) []histories.Value {
	keys := make([]histories.Value, len(h.Data.StepKeys()))
	for n, key := range h.Data.StepKeys() {
		keys[n] = h.Data.Unpack(key)
	}
	return keys
}

// errIfKeysDifferOnlyInType returns an error if two keys differ only in their type. The initial value of
// transactions may name keys too.
func errIfKeysDifferOnlyInType(h *histories.History, initial histories.Value) error {
	inSteps := stepKeys(h)
	if len(inSteps) > 0 {
		pairs, _ := initial.Pairs()
		for _, p := range pairs {
			inSteps = append(inSteps, p.Key)
		}
	}
	for n, keys := range [][]histories.Value{h.Keys, inSteps} {
		if !slices.ContainsFunc(keys, func(key histories.Value) bool { return key.Kind() != keys[0].Kind() }) {
			continue
		}
		spelt := map[histories.Value]histories.Value{}
		for k, key := range keys {
			if other, seen := spelt[histories.LogKey(key)]; seen && other != key {
				return fmt.Errorf("%s: expected each key in one type, found %.60s and %.60s; write them alike, or rename one if they are different keys",
					describeFirstUse(h, int32(k), n == 1), other.EDN(), key.EDN())
			}
			spelt[histories.LogKey(key)] = key
		}
	}
	return nil
}

// describeFirstUse says where a key of operations, or one in steps, first stands.
func describeFirstUse(h *histories.History, key int32, inSteps bool) string {
	for i := range h.Operations {
		op := &h.Operations[i]
		uses := !inSteps && op.Key == key
		for n, to := stepsOf(h, op); inSteps && n < to; n++ {
			uses = uses || h.Data.Step(n).Key == key
		}
		if uses {
			return fmt.Sprint("event ", op.Invoked)
		}
	}
	return "initial value"
}

// withKeyTypesOf returns a log whose keys have the types that they have in a history. A log is JSON,
// which has no keywords.
func withKeyTypesOf(h *histories.History, log *histories.Log) *histories.Log {
	spelt := map[histories.Value]histories.Value{}
	for _, key := range slices.Concat(h.Keys, stepKeys(h)) {
		spelt[histories.LogKey(key)] = key
	}
	for _, key := range slices.Concat(h.Keys, stepKeys(h)) {
		spelt[key] = key
	}
	out := log
	for n, w := range log.Writes {
		if spelt[w.Key] == w.Key {
			continue
		}
		if key, ours := spelt[histories.LogKey(w.Key)]; ours {
			if out == log {
				out = &histories.Log{Writes: slices.Clone(log.Writes), Complete: log.Complete}
			}
			out.Writes[n].Key = key
		}
	}
	return out
}
