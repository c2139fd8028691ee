package histories

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/functions"
	"github.com/stalemate-io/stalemate/internal/lexicon"
)

// A file can follow all rules of its format, and still mean something other than what its events
// literally say. For example, an event of the type ok may have an extra field "success": false, or
// times may be in milliseconds. Checking such a file literally would give a wrong verdict.
//
// ReadHistory uses this file to convert the input if its meaning is obvious, and to refuse it
// otherwise. ReadOptions.Literal turns both off.

const literalAdvice = "; read it with package fromfile, or set ReadOptions.Literal if it is meant as it stands"

// fieldHints caches lexicon.HintOf, which guesses from a field's name what the field holds, such as
// a result or a measurement.
type fieldHints map[string]lexicon.Hint

// checkExtraFields returns an error if e is a client's ok event, and one of its extra fields seems
// to hold the real result, or says that the operation failed.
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
		switch {
		case f.Value.IsNil() || f.Value == e.Value || f.Name == "error" || hint == lexicon.Measure: // harmless
		case hint == lexicon.Result && ((isRead && e.Value.IsNil()) || f.Value == Bool(false)):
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

// headLooksKeyed reports whether the first bytes of a file show Jepsen's convention for histories
// with several keys: every value is a pair [key value], each answer repeats the key of its request,
// and some read is invoked with [key nil].
func headLooksKeyed(head []byte, format Format) (keyed bool) {
	errNoPair := errors.New("no pair")
	invokedKey := map[int]Value{} // the key of each client's last call
	_, err := ReadEvents(bytes.NewReader(head), ReadOptions{Format: format}, func(e *Event) error {
		if !e.Process.IsClient() || e.Type > OK {
			return nil
		}
		split := *e
		if splitKey(&split, 0) != nil || split.Key.Kind() == ListKind {
			return errNoPair
		}
		if e.Type == OK && !split.Key.IsNil() && split.Key != invokedKey[e.Process.Client] {
			return errNoPair
		}
		invokedKey[e.Process.Client] = split.Key
		keyed = keyed || (e.Type == Invoke && commonName(e.F) == knownFunctions[Read] && split.Value.IsNil())
		return nil
	})
	return keyed && !errors.Is(err, errNoPair) // ignore other errors, since head may end within an event
}

// validateAndConvertTimes runs the checks that need the complete history. It refuses values that
// look like [key value] pairs but were not read as such. It also refuses times that contradict the
// order of events, unless the file numbers its events (indexed), which settles their order. Then it
// converts times that are obviously not in nanoseconds.
func validateAndConvertTimes(h *History, indexed bool) error {
	if slices.ContainsFunc(h.Notes, func(n Note) bool { return n.Code == CodeLooksKeyed }) {
		return &InputError{Message: "every value looks like [key value]; set ReadOptions.Keyed, or ReadOptions.Literal if one register holds these pairs", Code: CodeLooksKeyed}
	}
	if how := h.TimeContradiction(); how != "" && !indexed {
		return &InputError{Message: "the times contradict the order of the file: " + how + literalAdvice, Code: CodeJoined}
	}
	convertUnixTimes(h)
	return nil
}

// convertUnixTimes converts Unix times in seconds, milliseconds or microseconds into nanoseconds
// since the earliest event. Read as nanoseconds, they would make every lag look tiny. It does so
// only if the numbers are plausible dates in one of these units, and the operations would otherwise
// be implausibly fast.
func convertUnixTimes(h *History) {
	forEachTime := func(each func(*int64)) {
		for i := range h.Operations {
			each(&h.Operations[i].Call)
			each(&h.Operations[i].Return)
		}
		for i := range h.Faults {
			each(&h.Faults[i].Time)
		}
	}
	if len(h.Operations) == 0 || lexicon.UnixUnit(h.Operations[0].Call, h.Operations[0].Call, 1) <= time.Nanosecond {
		return
	}
	first := h.Operations[0].Call
	last := h.Operations[0].Call
	n := 0
	forEachTime(func(t *int64) {
		if *t != UnknownTime && *t != OpenTime {
			first, last = min(first, *t), max(last, *t)
			n++
		}
	})
	unit := lexicon.UnixUnit(first, last, n)
	if unit <= time.Nanosecond || !hasImplausiblyFastOperations(h) {
		return
	}
	for _, e := range h.Faults {
		for i, f := range e.Extra {
			if t, ok := integer(f.Value); ok && f.Name == fieldEarliest && t > first/2 && t <= e.Time {
				e.Extra[i].Value = Int((t - first) * int64(unit))
			}
		}
	}
	for invoked := range h.waits {
		h.waits[invoked] *= int64(unit)
	}
	forEachTime(func(t *int64) {
		if *t != UnknownTime && *t != OpenTime {
			*t = (*t - first) * int64(unit)
		}
	})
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
