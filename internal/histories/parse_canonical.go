package histories

import (
	"encoding/binary"
	"math/bits"
)

// canonicalEvent reads a line of JSONL that has exactly the form in which a Recorder
// writes it: the fields in its order, no space between them, small integers, texts
// without escapes. Without this path, a whole check takes a tenth to a fifth longer. Any other
// line is left to parseUsualEvent or the general parser, which can also report errors: ok is
// false, and e is not usable.
//
// Unless d is nil, a list of steps is left in d as a draft, and e has an empty list.
func canonicalEvent(line []byte, in *interner, e *Event, d *draft) (ok bool) {
	s := scanner{line, true}
	*e = Event{Index: unknownIndex, Time: UnknownTime}
	s.literal(`{"index":`)
	if e.Index = int(s.integer()); !s.ok {
		return false
	}
	if s.has(`,"time":`) {
		e.Time = s.integer()
	}
	s.literal(`,"process":`)
	e.Process.Client = int(s.integer())
	switch {
	case s.has(`,"type":"invoke"`):
		e.Type = Invoke
	case s.has(`,"type":"ok"`):
		e.Type = OK
	case s.has(`,"type":"fail"`):
		e.Type = Fail
	case s.has(`,"type":"info"`):
		e.Type = Info
	default:
		return false
	}
	s.literal(`,"f":`)
	e.F = s.function(in)
	if s.has(`,"key":`) {
		e.Key = s.value(in, ',', "null")
	}
	s.literal(`,"value":`)
	if d != nil && mayBeDraft(e) && s.draft(line, d) {
		e.Value = Value{kind: ListKind, text: "[]"}
	} else {
		e.Value = s.value(in, ',', "null")
	}
	if s.has(`,"node":`) {
		e.Node = in.string(s.text())
	}
	if s.has(`,"path":`) {
		e.Path = in.string(s.text())
	}
	if s.has(`,"version":`) {
		e.Version = At(s.integer())
	}
	switch {
	case len(s.rest) == 1:
	case s.has(`,"said-role":"leader"`):
		e.Extra = []Field{{fieldSaidRole, Value{kind: StringKind, text: roleNames[LeaderRole]}}}
	case s.has(`,"said-role":"follower"`):
		e.Extra = []Field{{fieldSaidRole, Value{kind: StringKind, text: roleNames[FollowerRole]}}}
	}
	return s.ok && len(s.rest) == 1 && s.rest[0] == '}'
}

// function reads the name of a function.
func (s *scanner) function(in *interner) string {
	switch {
	case s.has(`"read"`):
		return "read"
	case s.has(`"write"`):
		return "write"
	case s.has(`"txn"`):
		return "txn"
	case s.has(`"send"`):
		return "send"
	}
	f := s.text()
	s.ok = s.ok && len(f) > 0 && f[0] != ':' // a keyword as text
	return in.string(f)
}

func mayBeDraft(e *Event) bool { return (e.F == "txn" || e.F == "send") && e.Type != Info }

// scanner reads a line from its front; ok becomes false, and stays so, at the first thing
// that is not as expected.
type scanner struct {
	rest []byte
	ok   bool
}

// has skips the given text if it is next.
func (s *scanner) has(text string) bool {
	if len(s.rest) < len(text) || string(s.rest[:len(text)]) != text {
		return false
	}
	s.rest = s.rest[len(text):]
	return true
}

func (s *scanner) literal(text string) { s.ok = s.has(text) && s.ok }

// integer reads a non-negative number with at most 18 digits, which cannot overflow.
func (s *scanner) integer() int64 {
	n, i := digits(s.rest)
	for i < len(s.rest) && s.rest[i]-'0' <= 9 {
		n = n*10 + int64(s.rest[i]-'0')
		i++
	}
	if i == 0 || i > 18 || s.rest[0] == '0' && i > 1 || i == len(s.rest) || s.rest[i] != ',' && s.rest[i] != '}' && s.rest[i] != ']' && s.rest[i] != ' ' {
		s.ok = false
		return 0
	}
	s.rest = s.rest[i:]
	return n
}

// For examining eight bytes in one step: the lowest and the highest bit of each.
const (
	ones  = 0x0101010101010101
	highs = 0x80 * ones
)

// digits returns the number formed by the decimal digits at the start of b, and how many
// digits there are. It examines eight bytes in one step and no more, and none if b is
// shorter.
func digits(b []byte) (n int64, length int) {
	if len(b) < 8 {
		return 0, 0
	}
	// Digits become 0 to 9, to which 0x76 can be added without a high bit.
	w := binary.LittleEndian.Uint64(b) ^ '0'*ones
	length = bits.TrailingZeros64(((w+0x76*ones)|w)&highs) / 8
	// Non-digits are shifted out at the top, zeros come in before the first digit. Then
	// neighbours are joined: to pairs, to fours, to all eight.
	w <<= 64 - 8*length
	w = w * (10<<8 + 1) >> 8
	w = (w & 0x00ff00ff00ff00ff) * (100<<16 + 1) >> 16
	w = (w & 0x0000ffff0000ffff) * (10000<<32 + 1) >> 32
	return int64(w), length
}

// text reads a string of printable ASCII without escapes and returns its content.
func (s *scanner) text() []byte {
	if len(s.rest) == 0 || s.rest[0] != '"' {
		s.ok = false
		return nil
	}
	n := plainLength(s.rest[1:])
	if n+1 >= len(s.rest) || s.rest[n+1] != '"' {
		s.ok = false
		return nil
	}
	b := s.rest[1 : n+1]
	s.rest = s.rest[n+2:]
	return b
}

// plainLength returns the number of leading bytes that need no escape in a JSON string:
// all of ASCII except control characters, quotes and backslashes. It examines eight bytes
// in one step.
func plainLength(b []byte) int {
	n := 0
	for ; n+8 <= len(b); n += 8 {
		w := binary.LittleEndian.Uint64(b[n:])
		quote, slash := w^'"'*ones, w^'\\'*ones
		// In each term the lowest high bit marks the first byte that is below
		// a bound: a space, or 1 after the exclusive or made it 0.
		odd := (w | (w-' '*ones)&^w | (quote-ones)&^quote | (slash-ones)&^slash) & highs
		if odd != 0 {
			return n + bits.TrailingZeros64(odd)/8
		}
	}
	for ; n < len(b); n++ {
		if c := b[n]; c < ' ' || c >= 0x7f || c == '"' || c == '\\' {
			break
		}
	}
	return n
}

// value reads null, an integer, a plain string, or a list of these. JSON and EDN differ in the separator and in null.
func (s *scanner) value(in *interner, separator byte, null string) Value {
	if len(s.rest) == 0 {
		s.ok = false
		return Nil
	}
	switch c := s.rest[0]; {
	case c == '"':
		return Value{kind: StringKind, text: in.string(s.text())}
	case c == '[':
		return s.list(in, separator, null)
	case c-'0' <= 9:
		return Int(s.integer())
	}
	s.literal(null)
	return Nil
}

// deepestPlain is how deep lists may be nested here. Transactions have three levels.
const deepestPlain = 8

// list reads a list of non-negative integers, nulls, plain strings, keywords and further
// lists, with nothing between elements but the separator and at most one space. Such a list
// is almost its own canonical EDN.
func (s *scanner) list(in *interner, separator byte, null string) Value {
	text := in.room(len(s.rest)) // as long as it can get
	depth, at, n := 0, 0, 0
	for at < len(s.rest) {
		// A value begins here.
		switch c := s.rest[at]; {
		case c == '[':
			depth++
			text[n] = c
			at, n = at+1, n+1
			if depth > deepestPlain {
				s.ok = false
				return Nil
			}
			if at == len(s.rest) || s.rest[at] != ']' {
				continue
			}
		case c-'0' <= 9:
			passed, more := numbers(text[n:], s.rest[at:], separator)
			if at, n = at+passed, n+passed; more {
				continue
			}
			if passed > 0 {
				break
			}
			start := at
			for at < len(s.rest) && s.rest[at]-'0' <= 9 {
				text[n] = s.rest[at]
				at, n = at+1, n+1
			}
			if at-start > 18 || c == '0' && at-start > 1 {
				s.ok = false
				return Nil
			}
		case c == '"' && len(s.rest) > at+8 && string(s.rest[at:at+8]) == `"append"`: // half of all steps
			copy(text[n:n+8], s.rest[at:at+8])
			at, n = at+8, n+8
		case c == '"':
			length := plainLength(s.rest[at+1:]) + 2
			if at+length > len(s.rest) || s.rest[at+length-1] != '"' {
				s.ok = false
				return Nil
			}
			n += copy(text[n:], s.rest[at:at+length])
			at += length
		case c == 'n' && string(s.rest[at:min(at+len(null), len(s.rest))]) == null:
			n += copy(text[n:], "nil")
			at += len(null)
		case c == ':' && separator == ' ': // in EDN
			start := at
			for at++; at < len(s.rest) && s.rest[at]-'a' < 26; at++ {
			}
			if at == start+1 {
				s.ok = false
				return Nil
			}
			n += copy(text[n:], s.rest[start:at])
		case c == ' ' && at > 0 && s.rest[at-1] == ',':
			at++
			continue
		default:
			s.ok = false
			return Nil
		}
		for ; at < len(s.rest) && s.rest[at] == ']'; at, n = at+1, n+1 {
			text[n] = ']'
			if depth--; depth == 0 {
				s.rest = s.rest[at+1:]
				return Value{kind: ListKind, text: string(text[:n+1])}
			}
		}
		if at == len(s.rest) || s.rest[at] != separator {
			break
		}
		text[n] = ' '
		at, n = at+1, n+1
	}
	s.ok = false
	return Nil
}

// numbers copies non-negative integers from the next eight bytes, with spaces for the
// separators. It returns how many bytes these are: up to where something else follows the
// last integer, or up to where the next value begins, if more is set. The length is 0 if
// the general method is needed.
func numbers(to, from []byte, separator byte) (length int, more bool) {
	if len(from) < 8 || len(to) < 8 {
		return 0, false
	}
	w := binary.LittleEndian.Uint64(from)
	digits := w ^ '0'*ones
	// For any other byte, the sum has its high bit set.
	others := ((digits&^highs + 0x76*ones) | digits) & highs
	separators := zeros(w ^ uint64(separator)*ones)
	odd := others &^ separators
	separators &= odd - 1 // only those before the first odd byte
	if (separators|zeros(digits))&(separators<<8|0x80) != 0 {
		return 0, false // nothing between two separators, or what may be a zero before other digits
	}
	binary.LittleEndian.PutUint64(to, w^separators>>7*uint64(separator^' '))
	length = bits.Len64(separators) / 8
	if last := bits.TrailingZeros64(odd) / 8; odd != 0 && last > length {
		return last, false
	}
	return length, length > 0
}

// zeros returns a word with the high bit set in every byte that is 0.
func zeros(w uint64) uint64 { return ^((w&^highs + ^uint64(highs)) | w) & highs }
