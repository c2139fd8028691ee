package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// The keys 7, 7.0 and "7" are different values, and so are :x and "x". But if a history has both,
// its recorder has most likely written one key in two ways. Each spelling would be checked as a
// separate object, so a read of one could miss every write to the other without a violation. This
// file refuses such histories. histories.LogKey maps all spellings of a key to one value.

// stepKeys returns the keys in the steps of transactions. A step is one read or write within a
// transaction. A history lists these keys apart from History.Keys, the keys of plain operations.
func stepKeys(h *histories.History) []histories.Value {
	keys := make([]histories.Value, len(h.Data.StepKeys()))
	for n, key := range h.Data.StepKeys() {
		keys[n] = h.Data.Unpack(key)
	}
	return keys
}

// errIfKeysDifferOnlyInType returns an error if two keys differ only in their type. The keys of
// operations and the keys in the steps of transactions are compared separately. initial is
// Options.Default, which for transactions may be a map that names further keys.
func errIfKeysDifferOnlyInType(h *histories.History, initial histories.Value) error {
	inSteps := stepKeys(h)
	if len(inSteps) > 0 {
		pairs, _ := initial.Pairs()
		for _, p := range pairs {
			inSteps = append(inSteps, p.Key)
		}
	}
	for n, keys := range [][]histories.Value{h.Keys, inSteps} {
		areStepKeys := n == 1
		// Nearly every history has keys of only one type, and needs no table.
		if !slices.ContainsFunc(keys, func(key histories.Value) bool { return key.Kind() != keys[0].Kind() }) {
			continue
		}
		spelt := map[histories.Value]histories.Value{}
		for k, key := range keys {
			if other, seen := spelt[histories.LogKey(key)]; seen && other != key {
				return fmt.Errorf("%s: expected each key in one type, found %.60s and %.60s; write them alike, or rename one if they are different keys",
					describeFirstUse(h, int32(k), areStepKeys), other.EDN(), key.EDN())
			}
			spelt[histories.LogKey(key)] = key
		}
	}
	return nil
}

// describeFirstUse says where a key first appears, for an error message. key is an index into
// History.Keys, or into the keys of steps if inSteps is set.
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

// withKeyTypesOf returns the system's own log with each key spelt as in the history. A log is
// stored as JSON, which has no keywords, so the history's key :x comes back as "x". The given log
// is not changed.
func withKeyTypesOf(h *histories.History, log *histories.Log) *histories.Log {
	spelt := map[histories.Value]histories.Value{}
	for _, key := range slices.Concat(h.Keys, stepKeys(h)) {
		spelt[histories.LogKey(key)] = key
	}
	// A key that the history has in exactly this spelling stays as it is.
	for _, key := range slices.Concat(h.Keys, stepKeys(h)) {
		spelt[key] = key
	}
	out := log // copied at the first change
	for n, w := range log.Writes {
		if spelt[w.Key] == w.Key {
			continue
		}
		if key, isInHistory := spelt[histories.LogKey(w.Key)]; isInHistory {
			if out == log {
				out = &histories.Log{Writes: slices.Clone(log.Writes), Complete: log.Complete}
			}
			out.Writes[n].Key = key
		}
	}
	return out
}
