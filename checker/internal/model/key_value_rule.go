package model

import (
	"encoding/binary"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The value of a key tells how it was made: by a write, and then by some appends. If there is
// only one way to make each value that was seen, and only one append for each of its parts, the
// key is a register. An append that was seen is a compare-and-set from the value before it to the
// value with it. An append that was not seen is a write of a value that nobody reads.
//
//	the key      the register
//	write "a"    write "a"
//	append "b"   cas "a" to "ab"
//	read "ab"    read "ab"
//	append "c"   write of a value that nobody reads
//
// The two have the same legal orders. In a legal order of the key, each value that was seen was
// made in its one way. So every append that was seen met the value that its compare-and-set
// expects. After an append that was not seen, nobody sees the key until the next write or delete,
// just as with the register. The other way round, a legal order of the register makes each value
// that was seen from its parts, with nothing in between.
//
// A value that cannot be made at all is a violation. So is an append that two values need after
// different beginnings, or one value twice, since it takes effect only once.
//
//	write "a"
//	append "b"
//	read "ab"
//	write "c"
//	read "cb"  a violation: the only append of "b" was seen after "a"
//
// A compare-and-set of unknown outcome has seen the value that it expects if it alone can have
// written the beginning of a value that was seen. If no such value begins with what it writes, it
// can be left out of every legal order. Otherwise it is open whether it took effect. If it then
// needs a further append, the key is left to a search, as it is if a value can be made in several
// ways.

const violationAppendedTwice = "one append was seen in two places"

const errAmbiguousValue = BeyondError("the fast engine needs only one way to make each value")

// Rewritten is the history of a key in the form of a history of a register with compare-and-set. One is
// linearizable iff the other is.
type Rewritten struct {
	History *histories.History // has only the operations of the key
	Spec    Spec
	// Source holds, for each rewritten operation, its index in the original history. Seen holds the
	// index of an operation that shows where an append took effect, or NoOp.
	Source, Seen []int32
}

// valueParser finds the ways to make values. Lists are spelled as texts too.
type valueParser struct {
	*keyHistory
	lists    bool
	elements valueNumbering[histories.Value]
	numbers  map[histories.Value]histories.Datum // the register's value for each written one

	written, appended textIndex
	starts            []histories.Datum // by entry of written
	appends           []int32           // by entry of appended: the call
}

// textIndex holds texts, each with the numbers of its entries.
type textIndex struct {
	entries map[string][]int32
	lengths []int
	size    int32
}

func (l *textIndex) add(text string) {
	if l.entries == nil {
		l.entries = map[string][]int32{}
	}
	if n, ok := slices.BinarySearch(l.lengths, len(text)); !ok {
		l.lengths = slices.Insert(l.lengths, n, len(text))
	}
	l.entries[text] = append(l.entries[text], l.size)
	l.size++
}

// eachPrefixOf calls found for each text with which another one begins.
func (l *textIndex) eachPrefixOf(text string, found func(length int, entries []int32)) {
	for _, n := range l.lengths {
		if n > len(text) {
			return
		}
		if entries := l.entries[text[:n]]; entries != nil {
			found(n, entries)
		}
	}
}

// AsRegister rewrites the calls of one key of the model KeyValue. If a value cannot have been
// made, it returns a violation instead, and if that is ambiguous, a BeyondError.
func AsRegister(h *histories.History, calls []Call, s *Spec, key int32) (*Rewritten, Ruling, error) {
	sp := valueParser{keyHistory: &keyHistory{h, calls, s, s.Start(key)}}
	if !sp.collectParts() {
		return nil, Ruling{}, errAmbiguousValue
	}
	r := &Rewritten{
		History: &histories.History{Functions: h.Functions, Operations: make([]histories.Operation, len(calls))},
		Spec:    Spec{Model: CASRegister, Fallback: sp.numbers[h.Data.Unpack(sp.initial)], NilReads: NilAbsent},
		Source:  make([]int32, len(calls)), Seen: slices.Repeat([]int32{NoOp}, len(calls)),
	}
	ops := r.History.Operations
	for i, c := range calls {
		op := h.Operations[c.Op]
		switch FunctionName(h, op.F) {
		case "read":
		case "cas":
			op.Result = sp.numbers[h.Data.Unpack(op.Result)]
		case "append":
			op.F, op.Argument = histories.Write, numberedValue(len(sp.numbers)+i)
		default:
			op.F, op.Argument = histories.Write, sp.numbers[sp.valueAfter(&op)]
		}
		op.Version = histories.UnknownVersion
		ops[i] = op
		r.Source[i] = c.Op
	}
	chains := newAppendChains(&sp, r)
	violation, err := chains.linkAll()
	if violation.Kind != "" || err != nil {
		return nil, violation, err
	}
	return r, Ruling{}, nil
}

// numberedValue returns a value of the register: an integer, which needs no table.
func numberedValue(n int) histories.Datum {
	var none histories.Data
	return none.Pack(histories.Int(int64(n)))
}

// numberOfValue is the inverse of numberedValue.
func numberOfValue(value histories.Datum) int64 {
	var none histories.Data
	n, _ := none.Unpack(value).AsInt()
	return n
}

// seenBy returns the value that a read or a cas needs.
func seenBy(op *histories.Operation) (value histories.Datum, sees bool) {
	if op.F == histories.CAS {
		return op.Argument, true
	}
	return op.Result, op.F == histories.Read
}

// valueAfter returns the value after a write, a cas or a delete.
func (sp *valueParser) valueAfter(op *histories.Operation) histories.Value {
	if op.F == histories.Write || op.F == histories.CAS {
		return sp.h.Data.Unpack(Written(op))
	}
	return histories.Nil
}

// collectParts collects what was written and appended. It reports false if appends meet both strings
// and lists, or other values, or add nothing.
func (sp *valueParser) collectParts() bool {
	sp.elements = valueNumbering[histories.Value]{}
	sp.numbers = map[histories.Value]histories.Datum{sp.h.Data.Unpack(sp.initial): numberedValue(0)}
	texts := false
	for i, c := range sp.calls {
		op := &sp.h.Operations[c.Op]
		if saw, sees := seenBy(op); sees {
			kind := sp.h.Data.Unpack(saw).Kind()
			texts = texts || kind == histories.StringKind
			sp.lists = sp.lists || kind == histories.ListKind
		}
		if FunctionName(sp.h, op.F) == "append" {
			sp.appends = append(sp.appends, int32(i))
			sp.lists = sp.lists || sp.h.Data.Unpack(op.Argument).Kind() != histories.StringKind
		} else if v := sp.valueAfter(op); op.F != histories.Read && sp.numbers[v] == NilDatum {
			sp.numbers[v] = numberedValue(len(sp.numbers))
		}
	}
	if len(sp.appends) == 0 {
		return true
	}
	for v := range sp.numbers {
		text, ok := sp.textOf(v)
		if !ok && !v.IsNil() {
			return false
		}
		sp.written.add(text)
		sp.starts = append(sp.starts, sp.numbers[v])
	}
	for _, i := range sp.appends {
		v := sp.h.Data.Unpack(histories.Datum(sp.calls[i].Arg))
		text, _ := v.AsString()
		if sp.lists {
			text = string(sp.appendElement(nil, v))
		}
		if text == "" {
			return false
		}
		sp.appended.add(text)
	}
	return !texts || !sp.lists
}

// textOf spells a value that appends can make.
func (sp *valueParser) textOf(v histories.Value) (string, bool) {
	if !sp.lists {
		return v.AsString()
	}
	var text []byte
	ok := v.Kind() == histories.ListKind && v.EachElement(func(e histories.Value) { text = sp.appendElement(text, e) })
	return string(text), ok
}

func (sp *valueParser) appendElement(text []byte, v histories.Value) []byte {
	return binary.BigEndian.AppendUint32(text, sp.elements.numberOf(v))
}

// countWays counts the ways to make a value, up to 2. If there is one, it returns the written value
// and the appends.
func (sp *valueParser) countWays(v histories.Value) (ways int, start histories.Datum, appends []int32) {
	text, ok := sp.textOf(v)
	if !ok || text == "" || len(sp.appends) == 0 {
		if start = sp.numbers[v]; start == NilDatum {
			return 0, start, nil
		}
		return 1, start, nil
	}
	type way struct {
		count       int
		from, entry int32 // from is -1 if the entry was written
	}
	to := make([]way, len(text)+1) // by the length of a prefix
	sp.written.eachPrefixOf(text, func(n int, entries []int32) { to[n] = way{min(len(entries), 2), -1, entries[0]} })
	for at := range len(text) {
		if to[at].count > 0 {
			sp.appended.eachPrefixOf(text[at:], func(n int, entries []int32) {
				to[at+n] = way{min(to[at+n].count+to[at].count*len(entries), 2), int32(at), entries[0]}
			})
		}
	}
	w := to[len(text)]
	if w.count != 1 {
		return w.count, NilDatum, nil
	}
	for ; w.from >= 0; w = to[w.from] {
		appends = append(appends, sp.appends[w.entry])
	}
	slices.Reverse(appends)
	return 1, sp.starts[w.entry], appends
}
