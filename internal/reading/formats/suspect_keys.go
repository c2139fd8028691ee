package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// dividesLikeKey reports whether some fields together divide the operations as a key does: all have one of
// them, there are several values, and some value repeats. It returns one of the records.
func (r *reading) dividesLikeKey(names []string, h *histories.History) (e example, ok bool) {
	counts := map[histories.Value]int{}
	having := 0
	all := 0
	for _, g := range r.survey.groups {
		if g.calls == r.intervals {
			continue
		}
		all += g.all
		for _, name := range names {
			for _, c := range g.valueCounts(name) {
				if !c.value.IsNil() {
					counts[c.value] += c.all
					e = c.first
				}
			}
			if u := g.fields[name]; u != nil {
				having += u.all
			}
		}
	}
	if h != nil && r.explicit {
		all = max(all, len(h.Operations)) // only the events with further fields are surveyed
	}
	repeats := false
	for v, n := range counts {
		if isBool(v) || isMap(v) {
			return e, false
		}
		repeats = repeats || n > 1
	}
	return e, having == all && len(counts) > 1 && repeats
}

// suspectKey returns the suspicion that a field is the key, or a part of it.
func (r *reading) suspectKey(idle *idleField, h *histories.History) (s suspicion) {
	hasKeys := r.hasKeys || r.keyed || (h != nil && !h.Keys[0].IsNil())
	names := r.variantsOf(idle.name)
	e, ok := r.dividesLikeKey(names, h)
	if !ok || names[0] != idle.name || (hasKeys && r.explicit) {
		return s
	}
	c := withRole("it is the key", "key", names...)
	if hasKeys {
		c = withRole("it is a part of the key", "scope", names...)
	}
	// A file that has keys, or a place for them, needs more than the absence of contradictions.
	witnesses := 0
	switch {
	case idle.hint == lexicon.Key && !r.ownNames:
		return suspicion{"the key", e, []choice{c}}
	case hasKeys && r.survey.fieldUsage("read", idle.name).many:
		return s
	case hasKeys:
		witnesses = 8
	case r.explicit:
		witnesses = 2
	}
	tolerated := 0
	if !hasKeys && r.isArgument(idle.name) { // what a request has beside its value is rarely anything else
		tolerated = 8
	}
	switch {
	case factTests[hasRegisters](r.survey, fact{}):
		c.isRefuted = func(first, keyed *histories.History) bool {
			mayHide := !hasKeys && sharesValues(keyed)
			return scattersReads(first, keyed, tolerated) || !(mayHide || isWitnessed(keyed, witnesses))
		}
	case hasKeys:
		c.support = unsupported
	case tolerated == 0:
		c.support = weakExcuse // several counters or locks hardly pass for one
	}
	return suspicion{"the key", e, []choice{c}}
}

// isWitnessed reports whether at least n reads returned a value, and did so for more than one key.
func isWitnessed(h *histories.History, n int) bool {
	keys := map[int32]bool{}
	reads := 0
	for i := 0; i < len(h.Operations) && (reads < n || len(keys) < 2); i++ {
		if op := &h.Operations[i]; returnsValue(h, op) {
			keys[op.Key] = true
			reads++
		}
	}
	return reads >= n && len(keys) >= min(n, 2)
}

func returnsValue(h *histories.History, op *histories.Operation) bool {
	return op.F == histories.Read && op.Outcome == histories.Happened && !h.Data.Unpack(op.Result).IsNil()
}

// variantsOf returns the fields without a role that are the same as one in other variants of a request,
// such as input.Put.name and input.Get.name. It includes the field itself.
func (r *reading) variantsOf(name string) (names []string) {
	parts := strings.Split(name, ".")
	if len(parts) <= 2 {
		return []string{name}
	}
	parts[1] = "*"
	pattern := strings.Join(parts, ".")
	for _, idle := range r.idle {
		if idle.name == name || (pattern != name && relationOf(pattern, idle.name) == same) {
			names = append(names, idle.name)
		}
	}
	return names
}

// askWhetherPathIsKey asks about the field that was detected as the path, in a history without keys.
func (r *reading) askWhetherPathIsKey(name string) {
	e, ok := r.dividesLikeKey([]string{name}, nil)
	if !ok {
		return
	}
	asKey := withRole("it is the key", "key", name)
	asKey.isRefuted = func(first, keyed *histories.History) bool { return scattersReads(first, keyed, 0) }
	r.addQuestion(&question{
		id: "field " + name, field: name, example: e, text: fmt.Sprintf("the field %s may be the key", name),
		choices: []choice{withRole("it is the way in which a client reads", "path", name), asKey},
	})
}

// scattersReads reports whether the keys of a history separate reads from the writes that they saw.
// That happens if a field such as the server is taken for the key. A true key does the opposite.
func scattersReads(first, keyed *histories.History, tolerated int) bool {
	staleBefore, unwrittenBefore := countSuspiciousReads(first)
	stale, unwritten := countSuspiciousReads(keyed)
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

type keyedValue struct {
	key   int32
	value histories.Datum
}

// countSuspiciousReads counts the reads that returned an old value of their key, and the reads that
// returned a value that was never written to it. This is an estimate, and no check.
func countSuspiciousReads(h *histories.History) (stale, unwritten int) {
	const maxRecentChanges = 64
	changes := make([][]*histories.Operation, len(h.Keys))
	written := map[keyedValue]bool{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F != histories.Read && op.Outcome != histories.Failed {
			changes[op.Key] = append(changes[op.Key], op)
			written[keyedValue{op.Key, writtenBy(op)}] = true
		}
	}
	for i := range h.Operations {
		read := &h.Operations[i]
		if !returnsValue(h, read) {
			continue
		}
		if !written[keyedValue{read.Key, read.Result}] {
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
