package suspects

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// dividesLikeKey reports whether some fields together divide the operations as a key does: all have one of
// them, there are several values, and some value repeats. It returns one of the records.
func (ev *Evidence) dividesLikeKey(names []string, h *histories.History) (e mapping.Example, ok bool) {
	counts := map[histories.Value]int{}
	having := 0
	all := 0
	for _, g := range ev.Survey.Groups {
		if g.Calls == ev.Intervals {
			continue
		}
		all += g.All
		for _, name := range names {
			for _, c := range g.ValueCounts(name) {
				if !c.Value.IsNil() {
					counts[c.Value] += c.All
					e = c.First
				}
			}
			if u := g.Fields[name]; u != nil {
				having += u.All
			}
		}
	}
	if h != nil && ev.Explicit {
		all = max(all, len(h.Operations)) // only the events with further fields are surveyed
	}
	repeats := false
	for v, n := range counts {
		if cell.IsBool(v) || cell.IsMap(v) {
			return e, false
		}
		repeats = repeats || n > 1
	}
	return e, having == all && len(counts) > 1 && repeats
}

// suspectKey returns the suspicion that a field is the key, or a part of it.
func (ev *Evidence) suspectKey(idle *IdleField, h *histories.History) (s suspicion) {
	hasKeys := ev.HasKeys || ev.AreValuesKeyed || (h != nil && !h.Keys[0].IsNil())
	names := ev.variantsOf(idle.Name)
	e, ok := ev.dividesLikeKey(names, h)
	if !ok || names[0] != idle.Name || (hasKeys && ev.Explicit) {
		return s
	}
	if ev.hasTransfers() && idle.hint != lexicon.Key {
		return s // a transfer names its accounts itself
	}
	isFunction := func(c *survey.ValueCount) bool { return vocab.RegisterFunction(cell.Word(c.Value)) != "" }
	if hasKeys && ev.Given.IsRoleGiven("scope") {
		return s // a key has at most two parts
	}
	if hasKeys && !slices.ContainsFunc(ev.listedValues(idle.Name), func(c *survey.ValueCount) bool { return !isFunction(c) }) {
		return s // it repeats the function, as the name of a span does
	}
	c := mapping.WithRole("it is the key", "key", names...)
	if hasKeys {
		c = mapping.WithRole("it is a part of the key", "scope", names...)
	}
	// A file that has keys, or a place for them, needs more than the absence of contradictions.
	witnesses := 0
	switch {
	case idle.hint == lexicon.Key && !ev.OwnNames:
		return suspicion{"the key", e, []mapping.Choice{c}}
	case hasKeys && ev.Survey.FieldUsage("read", idle.Name).Many:
		return s
	case hasKeys:
		witnesses = 8
	case ev.Explicit:
		witnesses = 2
	}
	tolerated := 0
	if !hasKeys && ev.isArgument(idle.Name) { // what a request has beside its value is rarely anything else
		tolerated = 8
	}
	switch {
	case survey.FactTests[survey.HasRegisters](ev.Survey, survey.Fact{}):
		c.IsRefuted = func(first, keyed *histories.History) bool {
			mayHide := !hasKeys && sharesValues(keyed)
			return scattersReads(first, keyed, tolerated) || !(mayHide || isWitnessed(keyed, witnesses))
		}
	case hasKeys:
		c.Support = mapping.Unsupported
	case tolerated == 0:
		c.Support = mapping.WeakExcuse // several counters or locks hardly pass for one
	}
	return suspicion{"the key", e, []mapping.Choice{c}}
}

// isWitnessed reports whether at least n reads returned a value, and did so for more than one key.
func isWitnessed(h *histories.History, n int) bool {
	keys := map[int32]bool{}
	reads := 0
	for i := 0; i < len(h.Operations) && (reads < n || len(keys) < 2); i++ {
		if op := &h.Operations[i]; ReturnsValue(h, op) {
			keys[op.Key] = true
			reads++
		}
	}
	return reads >= n && len(keys) >= min(n, 2)
}

// ReturnsValue reports whether an operation is a read that found a value.
func ReturnsValue(h *histories.History, op *histories.Operation) bool {
	return op.F == histories.Read && op.Outcome == histories.Happened && !h.Data.Unpack(op.Result).IsNil()
}

// variantsOf returns the fields without a role that are the same as one in other variants of a request,
// such as input.Put.name and input.Get.name. It includes the field itself.
func (ev *Evidence) variantsOf(name string) (names []string) {
	parts := strings.Split(name, ".")
	if len(parts) <= 2 {
		return []string{name}
	}
	parts[1] = "*"
	pattern := strings.Join(parts, ".")
	for _, idle := range ev.Idle {
		if idle.Name == name || (pattern != name && mapping.RelationOf(pattern, idle.Name) == mapping.Same) {
			names = append(names, idle.Name)
		}
	}
	return names
}

// askWhetherPathIsKey asks about the field that was detected as the path, in a history without keys.
func (ev *Evidence) askWhetherPathIsKey(name string, questions *mapping.QuestionList) {
	e, ok := ev.dividesLikeKey([]string{name}, nil)
	if !ok {
		return
	}
	asKey := mapping.WithRole("it is the key", "key", name)
	asKey.IsRefuted = func(first, keyed *histories.History) bool { return scattersReads(first, keyed, 0) }
	questions.Add(&mapping.Question{
		ID: "field " + name, Field: name, Example: e, Text: fmt.Sprintf("the field %s may be the key", name),
		Choices: []mapping.Choice{mapping.WithRole("it is the way in which a client reads", "path", name), asKey},
	})
}

// scattersReads reports whether the keys of a history separate reads from the writes that they saw.
// That happens if a field such as the server is taken for the key. A true key does the opposite.
func scattersReads(first, keyed *histories.History, tolerated int) bool {
	staleBefore, unwrittenBefore := CountSuspiciousReads(first)
	stale, unwritten := CountSuspiciousReads(keyed)
	if sharesValues(keyed) { // a write to one key may have hidden a stale read of another
		staleBefore++
	}
	return unwritten > unwrittenBefore+tolerated || stale > staleBefore+staleBefore/4+tolerated
}

// sharesValues reports whether some value was written to two keys.
func sharesValues(h *histories.History) bool {
	keyOf := map[histories.Datum]int32{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read {
			continue
		}
		if key, ok := keyOf[writtenBy(op)]; ok && key != op.Key {
			return true
		}
		keyOf[writtenBy(op)] = op.Key
	}
	return false
}

// writtenBy returns the value that a write or a cas leaves.
func writtenBy(op *histories.Operation) histories.Datum {
	if op.F == histories.CAS {
		return op.Result
	}
	return op.Argument
}

// KeyedValue is a value under one key.
type KeyedValue struct {
	Key   int32
	Value histories.Datum
}

// CountSuspiciousReads counts the reads that returned an old value of their key, and the reads that
// returned a value that was never written to it. This is an estimate, and no check.
func CountSuspiciousReads(h *histories.History) (stale, unwritten int) {
	const maxRecentChanges = 64
	changes := make([][]*histories.Operation, len(h.Keys))
	written := map[KeyedValue]bool{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F != histories.Read && op.Outcome != histories.Failed {
			changes[op.Key] = append(changes[op.Key], op)
			written[KeyedValue{op.Key, writtenBy(op)}] = true
		}
	}
	for i := range h.Operations {
		read := &h.Operations[i]
		if !ReturnsValue(h, read) {
			continue
		}
		if !written[KeyedValue{read.Key, read.Result}] {
			unwritten++
			continue
		}
		begun, _ := slices.BinarySearchFunc(changes[read.Key], read.Completed, func(op *histories.Operation, at int32) int { return cmp.Compare(op.Invoked, at) })
		isRecent := false
		for _, change := range slices.Backward(changes[read.Key][max(0, begun-maxRecentChanges):begun]) {
			isRecent = writtenBy(change) == read.Result
			if isRecent || change.Precedes(read) {
				break
			}
		}
		if !isRecent {
			stale++
		}
	}
	return stale, unwritten
}
