package cell

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file tells what a value looks like, whatever its field.

// parseFlag reads a value as a flag. ok is false if it is no way to write true or false.
func parseFlag(v histories.Value) (set, ok bool) {
	if set, ok := v.AsBool(); ok {
		return set, true
	}
	if n, ok := v.AsInt(); ok {
		return n == 1, n == 0 || n == 1
	}
	if x, ok := v.AsFloat(); ok {
		return x == 1, x == 0 || x == 1
	}
	text, _ := v.Name()
	return lexicon.Flag(text)
}

// IsFlag reports whether a value is a way to write true or false.
func IsFlag(v histories.Value) bool {
	_, ok := parseFlag(v)
	return ok
}

// IsFlagOrEmpty is for the values of a flag that is written as Y or as nothing.
func IsFlagOrEmpty(v histories.Value) bool { return IsFlag(v) || !IsFilled(v) }

// IsTrue reports whether a value is a flag that is set.
func IsTrue(v histories.Value) bool {
	set, _ := parseFlag(v)
	return set
}

// IsFalse reports whether a value is a flag that is not set.
func IsFalse(v histories.Value) bool {
	set, ok := parseFlag(v)
	return ok && !set
}

// IsSet reports whether a value is more than an empty field or a flag that is not set.
func IsSet(v histories.Value) bool { return IsFilled(v) && !IsFalse(v) }

// LooksLikeOutcome reports whether a value is a flag, or a word for an outcome or for no value.
func LooksLikeOutcome(v histories.Value) bool {
	if IsFlag(v) {
		return true
	}
	text, isText := v.Name()
	if !isText || vocab.IsPlainValue(text) {
		return false
	}
	return text == "" || vocab.UsualWords[vocab.Fold(text)] != 0 || lexicon.MayBeFailure(text)
}

// IsListOfObjects reports whether a value is a list that begins with an object.
func IsListOfObjects(v histories.Value) bool {
	elements, _ := v.Elements()
	return len(elements) > 0 && IsMap(elements[0])
}

var (
	Yes, No   = histories.Bool(true), histories.Bool(false)
	Zero      = histories.Int(0)
	emptyList = histories.List()
)

// IsNumber reports whether a value is an integer.
func IsNumber(v histories.Value) bool { return v.Kind() == histories.IntKind }

// Word returns a name or number as text.
func Word(v histories.Value) string {
	if name, ok := v.Name(); ok || v.IsNil() {
		return strings.TrimPrefix(name, ":")
	}
	if n, ok := v.AsInt(); ok {
		return strconv.FormatInt(n, 10) // which allocates nothing for a small number
	}
	return v.EDN()
}

// IsFilled reports whether a value is more than what Go leaves in an unused field.
func IsFilled(v histories.Value) bool {
	name, isName := v.Name()
	return !v.IsNil() && v != No && v != Zero && (!isName || name != "")
}

// IsSuccess reports whether the field of an error says that there was none.
func IsSuccess(failure histories.Value) bool {
	if entries, isObject := failure.Pairs(); isObject { // such as {"code": 0, "message": ""}
		return !slices.ContainsFunc(entries, func(p histories.Pair) bool { return !IsSuccess(p.Value) })
	}
	return !IsSet(failure) || failure == emptyList || lexicon.SaysNoError(Word(failure))
}

// IsMap reports whether a value is an object.
func IsMap(v histories.Value) bool { return v.Kind() == histories.MapKind }

// IsBool reports whether a value is true or false, and not a text or a number for these.
func IsBool(v histories.Value) bool { return v.Kind() == histories.BoolKind }

// EmptyMap stands for an object whose entries follow as fields.
var EmptyMap = histories.Map()

// HasResult reports whether a read returned a value, and not just what stands for none.
func HasResult(v histories.Value) bool {
	if text, isText := v.Name(); isText {
		return vocab.IsPlainValue(text) || !LooksLikeOutcome(v)
	}
	return IsFilled(v)
}

// IsMessage reports whether a value is a word or a sentence, and no name such as n1.
func IsMessage(v histories.Value) bool {
	text, _ := v.Name()
	return !vocab.IsPlainValue(text) && strings.ContainsFunc(text, unicode.IsLetter) && (strings.Contains(text, " ") || !strings.ContainsFunc(text, unicode.IsDigit))
}

// DescribeValue says what a field has, as in `status is "busy"`.
func DescribeValue(field string, v histories.Value) string {
	if Word(v) == "" {
		return field + " is empty"
	}
	if v.Kind() == histories.NumberKind {
		return fmt.Sprintf("%s is %.60s", field, strings.TrimRight(v.EDN(), "NM"))
	}
	return fmt.Sprintf("%s is %.60s", field, v.EDN())
}

// IsFaultProcess reports whether a process is the nemesis or the cluster, which record faults and
// leaders.
func IsFaultProcess(process histories.Value) bool {
	name, isName := process.Name()
	return isName && slices.Contains([]string{histories.Nemesis.Name, histories.Cluster.Name}, vocab.Fold(name))
}

// WithoutReadResults returns the steps of a transaction without what they read; Nil for other values.
func WithoutReadResults(v histories.Value) histories.Value {
	var steps []histories.Value
	ok := true
	v.EachElement(func(step histories.Value) {
		if !ok {
			return
		}
		parts, _ := step.Elements()
		if ok = len(parts) >= 3 && slices.Contains([]string{"r", "w", "append", "read", "write"}, Word(parts[0])); ok {
			if Word(parts[0])[0] == 'r' {
				parts[2] = histories.Nil
			}
			steps = append(steps, histories.List(parts[:3]...))
		}
	})
	if !ok || steps == nil {
		return histories.Nil
	}
	return histories.List(steps...)
}

// IsSteps reports whether a value is the steps of a transaction.
func IsSteps(v histories.Value) bool { return !WithoutReadResults(v).IsNil() }

// Nobody is the process of an event that names none.
var Nobody = histories.Process{Client: -1}

// LooksLikeSuccess reports whether programs write a value for success: nothing, 0, 200 or a word such as ok.
func LooksLikeSuccess(v histories.Value) bool {
	code, _ := v.AsInt()
	return IsSuccess(v) || (code >= 200 && code < 300) || vocab.UsualWords[vocab.Fold(Word(v))] == vocab.Happened
}

// MayBeSteps is like IsSteps, but also accepts steps that are objects.
func MayBeSteps(v histories.Value) bool { return IsSteps(v) || IsListOfObjects(v) }
