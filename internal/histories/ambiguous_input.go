package histories

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A file can follow all rules of its format, and still mean something other than what its events
// literally say. For example, an event of the type ok may have an extra field "success": false, or
// times may be in milliseconds. Checking such a file literally would give a wrong verdict.
//
// So ReadHistory converts the input if its meaning is obvious, and refuses it otherwise. It calls
// this file at three points, unless ReadOptions.Literal is set:
//
//   - Before reading, headLooksKeyed detects values that are really [key value] pairs.
//   - For each event, checkExtraFields looks for unknown fields that contradict the event.
//   - At the end, validateAndConvertTimes checks the order and the unit of the times.

const literalAdvice = "; check it with stalemate.CheckFile, or set ReadOptions.Literal if it is meant as it stands"

// fieldHints caches lexicon.HintOf, which guesses from a field's name what the field holds, such as
// a result or a measurement.
type fieldHints map[string]lexicon.Hint

// checkExtraFields returns an error if a client's ok event has an extra field that contradicts it.
// An extra field is one that our format does not define. There are two cases:
//
//	{"type":"ok", "f":"read", "result":3}         the real result is not in the field "value"
//	{"type":"ok", "f":"write", "success":false}   the operation really failed
func (hints fieldHints) checkExtraFields(e *Event, line int) error {
	if e.Type != OK || !e.Process.IsClient() {
		return nil
	}
	isRead := functions.Named(commonName(e.F)).Reads()
	for _, f := range e.Extra {
		hint, known := hints[f.Name]
		if !known {
			hint = lexicon.HintOf(f.Name)
			hints[f.Name] = hint
		}
		// An extra field cannot contradict the event if it is empty, repeats the event's value, or
		// is a measurement. The field "error" is part of our own format.
		isHarmless := f.Value.IsNil() || f.Value == e.Value || hint == lexicon.Measure || f.Name == "error"
		// A field named like a result matters if a read's value is empty, or if the field is false,
		// as for a compare-and-set that did not match.
		holdsRealResult := hint == lexicon.Result && ((isRead && e.Value.IsNil()) || f.Value == Bool(false))
		switch {
		case isHarmless:
		case holdsRealResult:
			return &InputError{Line: line, Message: fmt.Sprintf("expected the result in the field value, found %s in %s%s", shown(f.Value), quoteShort(f.Name), literalAdvice)}
		case saysFailure(f, hint):
			return &InputError{Line: line, Message: fmt.Sprintf("expected an ok to have succeeded, found %s in %s%s", shown(f.Value), quoteShort(f.Name), literalAdvice)}
		}
	}
	return nil
}

// saysFailure reports whether f says that an operation failed. If f holds an object, it looks at
// the object's entries.
func saysFailure(f Field, hint lexicon.Hint) bool {
	if f.Value.Kind() != MapKind {
		return hint != lexicon.NoHint && lexicon.SaysFailure(f.Name, functionName(f.Value))
	}
	entries, _ := f.Value.Pairs()
	return slices.ContainsFunc(entries, func(p Pair) bool {
		return !p.Value.IsNil() && p.Value.Kind() != MapKind && lexicon.SaysFailure(functionName(p.Key), functionName(p.Value))
	})
}

var keysDetectedNote = Note{CodeLooksKeyed, "every value looks like [key value], and is read so; if one register holds these pairs, set ReadOptions.Literal"}

// headLooksKeyed reports whether the first bytes of a file follow Jepsen's convention for histories
// with several keys, in which every value is a pair [key value]:
//
//	invoke read [x nil]
//	ok     read [x 3]
//
// A register could also hold pairs, so two more signs are required. Each ok event must repeat the
// key of its invocation, and at least one read must be invoked with [key nil].
func headLooksKeyed(head []byte, format Format) (keyed bool) {
	errNoPair := errors.New("no pair")
	invokedKey := map[int]Value{} // the key of each client's last call
	_, err := ReadEvents(bytes.NewReader(head), ReadOptions{Format: format}, func(e *Event) error {
		if !e.Process.IsClient() || e.Type == Fail || e.Type == Info {
			return nil
		}
		// splitKey moves the first half of a pair into the field Key, and fails for other values.
		split := *e
		if splitKey(&split, 0) != nil || split.Key.Kind() == ListKind {
			return errNoPair
		}
		if e.Type == OK && !split.Key.IsNil() && split.Key != invokedKey[e.Process.Client] {
			return errNoPair
		}
		invokedKey[e.Process.Client] = split.Key
		invokesRead := e.Type == Invoke && commonName(e.F) == knownFunctions[Read]
		keyed = keyed || (invokesRead && split.Value.IsNil())
		return nil
	})
	return keyed && !errors.Is(err, errNoPair) // ignore other errors, since head may end within an event
}

// validateAndConvertTimes runs the checks that need the complete history, and then converts times
// that are obviously not in nanoseconds. indexed is true if the file numbers its events.
func validateAndConvertTimes(h *History, indexed bool) error {
	// This note says that all values look like [key value] pairs, but were not read as such.
	if slices.ContainsFunc(h.Notes, func(n Note) bool { return n.Code == CodeLooksKeyed }) {
		return &InputError{Message: "every value looks like [key value]; set ReadOptions.Keyed, or ReadOptions.Literal if one register holds these pairs", Code: CodeLooksKeyed}
	}
	// If the times and the order of the lines disagree, either may be right. Numbered events settle
	// that question.
	if how := h.TimeContradiction(); how != "" && !indexed {
		return &InputError{Message: "the times contradict the order of the file: " + how + literalAdvice, Code: CodeJoined}
	}
	convertUnixTimes(h)
	return nil
}

// convertUnixTimes converts Unix times in seconds, milliseconds or microseconds into nanoseconds
// since the first event.
//
// For example, a read from 1700000000000 to 1700000000004 took 4 ms in November 2023. Taken as
// nanoseconds, it took 4 ns, and every lag in the history would look tiny. The conversion needs
// both of these signs: the numbers are recent dates in some unit, and as nanoseconds the operations
// are too fast.
func convertUnixTimes(h *History) {
	if len(h.Operations) == 0 {
		return
	}
	// One time is enough to rule out most histories, without a pass over all operations. UnixUnit
	// returns the unit in which a range of numbers would be recent dates, or 0.
	sample := h.Operations[0].Call
	if lexicon.UnixUnit(sample, sample, 1) <= time.Nanosecond {
		return
	}
	first := sample
	last := sample
	numTimes := 0
	forEachKnownTime(h, func(t *int64) {
		first = min(first, *t)
		last = max(last, *t)
		numTimes++
	})
	unit := lexicon.UnixUnit(first, last, numTimes)
	if unit <= time.Nanosecond || !hasImplausiblyFastOperations(h) {
		return
	}
	convert := func(t int64) int64 { return (t - first) * int64(unit) }
	// Besides faults, h.Faults holds the events that record a change of leader. In the file, such
	// an event may have a field "earliest": the change happened between that time and the event's
	// own. Convert the field only if it seems to be a Unix time in the same unit. As a rough test,
	// it must be more than half of the first time, and not after the event.
	for _, e := range h.Faults {
		for i, f := range e.Extra {
			if t, ok := integer(f.Value); ok && f.Name == fieldEarliest && t > first/2 && t <= e.Time {
				e.Extra[i].Value = Int(convert(t))
			}
		}
	}
	// h.waits has how long clients waited before they gave up. Durations are scaled, but not
	// shifted.
	for invoked := range h.waits {
		h.waits[invoked] *= int64(unit)
	}
	forEachKnownTime(h, func(t *int64) { *t = convert(*t) })
}

// forEachKnownTime calls visit with the start and end of each operation, and with the time of each
// other event. It skips times that are unknown, and the ends of operations that never ended.
func forEachKnownTime(h *History, visit func(*int64)) {
	visitIfKnown := func(t *int64) {
		if *t != UnknownTime && *t != OpenTime {
			visit(t)
		}
	}
	for i := range h.Operations {
		visitIfKnown(&h.Operations[i].Call)
		visitIfKnown(&h.Operations[i].Return)
	}
	for i := range h.Faults {
		visitIfKnown(&h.Faults[i].Time)
	}
}

// hasImplausiblyFastOperations reports whether most successful operations took less than 10 µs,
// which is too fast for a request over a network.
func hasImplausiblyFastOperations(h *History) bool {
	fast := 0
	slow := 0
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case op.Outcome != Happened: // only successful operations count
		case time.Duration(op.Return-op.Call) < 10*time.Microsecond:
			fast++
		default:
			slow++
		}
	}
	return fast > slow
}
