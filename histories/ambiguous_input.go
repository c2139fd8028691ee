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

// A source can follow all rules of its format, and still mean something else than what its events say.
// Unless ReadOptions.Literal is set, ReadHistory converts such a source if its meaning is plain, and
// refuses it otherwise.

const literalAdvice = "; read it with package fromfile, or set ReadOptions.Literal if it is meant as it stands"

// fieldHints remembers what the names of additional fields suggest.
type fieldHints map[string]lexicon.Hint

// checkExtraFields returns an error if an additional field of an event may hold its outcome or its result.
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
		case f.Value.IsNil() || f.Value == e.Value || f.Name == "error" || hint == lexicon.Measure:
		case hint == lexicon.Result && ((isRead && e.Value.IsNil()) || f.Value == Bool(false)):
			return &InputError{Line: line, Message: fmt.Sprintf("expected the result in the field value, found %s in %s%s", shown(f.Value), quoteShort(f.Name), literalAdvice)}
		case saysFailure(f, hint):
			return &InputError{Line: line, Message: fmt.Sprintf("expected an ok to have succeeded, found %s in %s%s", shown(f.Value), quoteShort(f.Name), literalAdvice)}
		}
	}
	return nil
}

// saysFailure reports whether a field, or an entry of the object in it, says that an operation failed.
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

// headLooksKeyed reports whether all values at the beginning of a text are [key value], and some read is
// invoked with [key nil].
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
	return keyed && !errors.Is(err, errNoPair) // other errors may come from the cut at the end
}

// validateAndConvertTimes returns an error if a history as a whole seems to mean something else. It converts
// times that are plainly no nanoseconds. indexed is set if the source numbers its events.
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

// convertUnixTimes converts times that count seconds, milliseconds or microseconds since 1970. They then
// count from the first. As nanoseconds, they would make every lag look tiny.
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

// hasImplausiblyFastOperations reports whether most operations took less than 10 µs.
func hasImplausiblyFastOperations(h *History) bool {
	fast := 0
	slow := 0
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case op.Outcome != Happened:
		case time.Duration(op.Return-op.Call) < 10*time.Microsecond:
			fast++
		default:
			slow++
		}
	}
	return fast > slow
}
