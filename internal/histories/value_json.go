package histories

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
)

// ednField marks a value that JSON cannot represent: {"#edn": ":timeout"} is the keyword
// :timeout.
const ednField = "#edn"

// appendJSON appends the result of MarshalJSON.
func (v Value) appendJSON(dst []byte) []byte {
	switch v.kind {
	case NilKind:
		return append(dst, "null"...)
	case BoolKind:
		return strconv.AppendBool(dst, v.num != 0)
	case IntKind:
		return strconv.AppendInt(dst, v.num, 10)
	case FloatKind:
		if f, _ := v.AsFloat(); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return appendFloat(dst, f)
		}
	case StringKind:
		return appendQuoted(dst, v.text)
	case ListKind:
		return appendJSONArray(dst, v, Value.appendJSON)
	case MapKind:
		pairs, _ := v.Pairs()
		if !jsonNames(pairs) {
			break
		}
		dst = append(dst, '{')
		for i, p := range pairs {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = append(appendQuoted(dst, p.Key.text), ':')
			dst = p.Value.appendJSON(dst)
		}
		return append(dst, '}')
	}
	dst = append(dst, `{"`+ednField+`":`...)
	return append(appendQuoted(dst, v.EDN()), '}')
}

// jsonNames reports whether the keys of a map can be the field names of an object that is
// not mistaken for a value in EDN.
func jsonNames(pairs []Pair) bool {
	return !slices.ContainsFunc(pairs, func(p Pair) bool { return p.Key.kind != StringKind || p.Key.text == ednField })
}

func appendJSONArray(dst []byte, list Value, each func(Value, []byte) []byte) []byte {
	dst = append(dst, '[')
	start := len(dst)
	list.EachElement(func(e Value) {
		if len(dst) > start {
			dst = append(dst, ',')
		}
		dst = each(e, dst)
	})
	return append(dst, ']')
}

// appendPlainJSON appends the value as plain JSON for other tools, which loses
// information: keywords, symbols and characters become strings, sets become arrays, keys
// of maps become strings, tags are dropped.
func (v Value) appendPlainJSON(dst []byte) []byte {
	switch v.kind {
	case KeywordKind, SymbolKind:
		return appendQuoted(dst, v.text)
	case CharKind:
		return appendQuoted(dst, strings.TrimPrefix(v.text, `\`))
	case NumberKind:
		if digits := strings.TrimRight(v.text, "NM"); json.Valid([]byte(digits)) {
			return append(dst, digits...)
		}
		return appendQuoted(dst, v.text)
	case FloatKind:
		if f, _ := v.AsFloat(); math.IsNaN(f) || math.IsInf(f, 0) {
			return appendQuoted(dst, v.EDN())
		}
	case ListKind, SetKind:
		return appendJSONArray(dst, v, Value.appendPlainJSON)
	case MapKind:
		pairs, _ := v.Pairs()
		dst = append(dst, '{')
		for i, p := range pairs {
			if i > 0 {
				dst = append(dst, ',')
			}
			name, ok := p.Key.Name()
			if !ok {
				name = p.Key.EDN()
			}
			dst = append(appendQuoted(dst, name), ':')
			dst = p.Value.appendPlainJSON(dst)
		}
		return append(dst, '}')
	case TaggedKind:
		_, inner, _ := v.Untag()
		return inner.appendPlainJSON(dst)
	}
	return v.appendJSON(dst)
}

// MarshalJSON returns the value as JSON from which the same value can be read again. Nil,
// booleans, numbers of 64 bits, strings, lists and maps with strings as keys have their
// usual form; anything else is its EDN text in an object with one field, {"#edn":
// ":timeout"}.
func (v Value) MarshalJSON() ([]byte, error) { return v.appendJSON(nil), nil }

// UnmarshalJSON reads what MarshalJSON wrote.
func (v *Value) UnmarshalJSON(text []byte) error {
	parsed, err := parseJSON(string(text))
	if err == nil {
		*v = parsed
	}
	return err
}
