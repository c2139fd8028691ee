package prepare

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// The keys 7, 7.0 and "7" are different values, and so are :x and "x". But if a history has both,
// its recorder has most likely written one key in two ways. Each spelling would be checked as a
// separate object, so a read of one could miss every write to the other without a violation. This
// file refuses such histories. histories.LogKey maps all spellings of a key to one value.

// errIfKeysDifferOnlyInType returns an error if two keys differ only in their type. The keys of
// operations and the keys in the steps of transactions are compared separately. initial is
// Options.Default, which for transactions may be a map that names further keys.
func errIfKeysDifferOnlyInType(h *histories.History, initial histories.Value) error {
	inSteps := recorded.StepKeys(h)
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
		for n, to := recorded.StepsOf(h, op); inSteps && n < to; n++ {
			uses = uses || h.Data.Step(n).Key == key
		}
		if uses {
			return fmt.Sprint("event ", op.Invoked)
		}
	}
	return "initial value"
}
