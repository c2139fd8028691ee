package histories

import (
	"encoding/hex"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Kind is the type of a Value.
type Kind uint8

// The kinds of values. Equality is strict about kind, as in Jepsen: the
// integer 1, the float 1.0, the string "1" and the keyword :1 are four
// different values.
const (
	NilKind     Kind = iota
	BoolKind         // true, false
	IntKind          // an integer of 64 bits
	FloatKind        // a floating-point number of 64 bits
	NumberKind       // any other number: a larger integer, a ratio, a decimal
	StringKind       // "text"
	KeywordKind      // :name
	SymbolKind       // name
	CharKind         // \c
	ListKind         // [1 2], (1 2)
	SetKind          // #{1 2}
	MapKind          // {:a 1}
	TaggedKind       // #tag value
)

var kindNames = [...]string{
	"nil", "boolean", "integer", "float", "number", "string", "keyword",
	"symbol", "character", "list", "set", "map", "tagged value",
}

// String returns the name of the kind for messages.
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "kind(" + strconv.Itoa(int(k)) + ")"
}

// Value is a key or a value that a client sent or saw, and may be any JSON. A value that JSON cannot
// express is written as its EDN text in an object with one field, such as {"#edn": ":timeout"}.
//
// In Go, values are immutable and comparable: two values are the same iff they are ==, so a
// Value can be a map key. The zero Value is Nil. Compound values (lists, sets, maps, tagged
// values) are kept as their canonical EDN text and parsed on demand, which makes them
// comparable: elements of sets and entries of maps have a fixed order.
type Value struct {
	kind Kind
	num  int64  // Bool, Int, Float (its bits)
	text string // String, Keyword, Symbol; EDN of numbers, characters and compound values
}

// Nil is the absent value.
var Nil Value

// Bool returns a boolean.
func Bool(b bool) Value {
	v := Value{kind: BoolKind}
	if b {
		v.num = 1
	}
	return v
}

// Int returns an integer.
func Int(n int64) Value { return Value{kind: IntKind, num: n} }

// Float returns a floating-point number. The two zeros are one value, and so are all
// NaNs, so that == means "the same".
func Float(f float64) Value {
	switch {
	case f == 0:
		f = 0
	case math.IsNaN(f):
		f = math.NaN()
	}
	return Value{kind: FloatKind, num: int64(math.Float64bits(f))}
}

// bigInt returns an integer of any size; one that fits in 64 bits is an Int.
func bigInt(n *big.Int) Value {
	if n.IsInt64() {
		return Int(n.Int64())
	}
	return Value{kind: NumberKind, text: n.String() + "N"}
}

// String returns a string value. Text that is not UTF-8 has no form in EDN or JSON; it
// becomes the tagged value #bytes "hex", so that different bytes stay different.
func String(s string) Value {
	if !utf8.ValidString(s) {
		return tagged("bytes", String(hex.EncodeToString([]byte(s))))
	}
	return Value{kind: StringKind, text: s}
}

// Keyword returns a keyword; the name is given without its colon.
func Keyword(name string) Value { return Value{kind: KeywordKind, text: name} }

// symbol returns a symbol.
func symbol(name string) Value { return Value{kind: SymbolKind, text: name} }

// char returns a character.
func char(r rune) Value { return Value{kind: CharKind, text: ednChar(r)} }

// List returns a list. EDN's vectors and lists are the same value, as in Clojure.
func List(elements ...Value) Value {
	var buffer [128]byte
	b := append(buffer[:0], '[')
	for i, e := range elements {
		if i > 0 {
			b = append(b, ' ')
		}
		b = e.appendEDN(b)
	}
	return Value{kind: ListKind, text: string(append(b, ']'))}
}

// Set returns a set; repeated elements count once.
func Set(elements ...Value) Value {
	texts := make([]string, len(elements))
	for i, e := range elements {
		texts[i] = e.EDN()
	}
	return setOf(texts)
}

// setOf returns the set of elements that are given as canonical EDN.
func setOf(texts []string) Value {
	slices.Sort(texts)
	texts = slices.Compact(texts)
	return Value{kind: SetKind, text: "#{" + strings.Join(texts, " ") + "}"}
}

// Pair is one entry of a map.
type Pair struct{ Key, Value Value }

// Map returns a map; if several entries have the same key, the last one counts.
func Map(pairs ...Pair) Value {
	entries := make([]mapEntry, len(pairs))
	for i, p := range pairs {
		entries[i] = mapEntry{p.Key.EDN(), p.Value.EDN()}
	}
	text, _ := mapText(entries)
	return Value{kind: MapKind, text: text}
}

// mapEntry is an entry of a map as canonical EDN.
type mapEntry struct{ key, value string }

// mapText joins entries to a canonical map, sorted by the text of the keys. If several
// entries have the same key, the last wins; repeated reports whether this happened.
func mapText(entries []mapEntry) (text string, repeated bool) {
	slices.SortStableFunc(entries, func(a, b mapEntry) int { return strings.Compare(a.key, b.key) })
	var b strings.Builder
	b.WriteByte('{')
	for i, e := range entries {
		if i+1 < len(entries) && entries[i+1].key == e.key {
			repeated = true
			continue
		}
		if b.Len() > 1 {
			b.WriteString(", ")
		}
		b.WriteString(e.key)
		b.WriteByte(' ')
		b.WriteString(e.value)
	}
	b.WriteByte('}')
	return b.String(), repeated
}

// tagged returns a tagged value, EDN's way to name a type. The tag is given without its
// #.
func tagged(tag string, v Value) Value {
	b := append([]byte{'#'}, tag...)
	b = append(b, ' ')
	return Value{kind: TaggedKind, text: string(v.appendEDN(b))}
}

// Kind returns the value's kind.
func (v Value) Kind() Kind { return v.kind }

// IsNil reports whether the value is absent.
func (v Value) IsNil() bool { return v.kind == NilKind }

// AsBool returns a boolean's value; ok is false for any other kind.
func (v Value) AsBool() (b, ok bool) { return v.num != 0, v.kind == BoolKind }

// AsInt returns an integer's value; ok is false for any other kind.
func (v Value) AsInt() (n int64, ok bool) {
	if v.kind != IntKind {
		return 0, false
	}
	return v.num, true
}

// AsFloat returns a float's value; ok is false for any other kind, integers too.
func (v Value) AsFloat() (f float64, ok bool) {
	if v.kind != FloatKind {
		return 0, false
	}
	return math.Float64frombits(uint64(v.num)), true
}

// AsString returns a string's text; ok is false for any other kind.
func (v Value) AsString() (s string, ok bool) {
	if v.kind != StringKind {
		return "", false
	}
	return v.text, true
}

// Name returns the text of a value that can be a name: a string, or a keyword or symbol
// without its mark. ok is false for any other kind.
func (v Value) Name() (s string, ok bool) {
	switch v.kind {
	case StringKind, KeywordKind, SymbolKind:
		return v.text, true
	}
	return "", false
}

// AsPair returns the two elements of a list of exactly two; ok is false for anything
// else.
func (v Value) AsPair() (first, second Value, ok bool) {
	if v.kind != ListKind {
		return Nil, Nil, false
	}
	if first, second, ok = intPair(v.text); ok {
		return first, second, true
	}
	e := v.leading(3)
	if len(e) != 2 {
		return Nil, Nil, false
	}
	return e[0], e[1], true
}

// intPair splits "[1 2]" without the parser: AsPair is mostly called for compare-and-set
// and keyed values of integers.
func intPair(text string) (first, second Value, ok bool) {
	inner := text[1 : len(text)-1]
	a, b, found := strings.Cut(inner, " ")
	if !found || len(a) > 18 || len(b) > 18 {
		return Nil, Nil, false
	}
	if first, ok = shortInt(a); !ok {
		return Nil, Nil, false
	}
	second, ok = shortInt(b)
	return first, second, ok
}

// shortInt reads nil or an integer of up to 18 characters.
func shortInt(s string) (Value, bool) {
	if s == "nil" {
		return Nil, true
	}
	n, i := int64(0), 0
	if len(s) > 1 && s[0] == '-' {
		i = 1
	}
	if i == len(s) {
		return Nil, false
	}
	for _, c := range []byte(s[i:]) {
		if c < '0' || c > '9' {
			return Nil, false
		}
		n = n*10 + int64(c-'0')
	}
	if i == 1 {
		n = -n
	}
	return Int(n), true
}

// Pairs returns the entries of a map in their canonical order; ok is false for any other
// kind.
func (v Value) Pairs() (pairs []Pair, ok bool) {
	ok = EachPair(v, func(key, value Value) { pairs = append(pairs, Pair{key, value}) })
	return pairs, ok
}

// Untag returns the tag and the content of a tagged value; ok is false for any other
// kind.
func (v Value) Untag() (tag string, inner Value, ok bool) {
	if v.kind != TaggedKind {
		return "", Nil, false
	}
	tag, rest, _ := strings.Cut(v.text[1:], " ")
	inner, err := ParseEDN(rest)
	return tag, inner, err == nil
}

// String formats the value for people: a string without its quotes, everything else as
// EDN.
func (v Value) String() string {
	if v.kind == StringKind {
		return v.text
	}
	return v.EDN()
}
