package histories

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"unicode/utf8"
)

// parseJSON reads one value from JSON text, in the form that Value.MarshalJSON writes.
// The error gives the offset and what was expected there.
func parseJSON(text string) (Value, error) {
	p := jsonParser{buf: []byte(text), final: true}
	v, err := p.value()
	if err == nil {
		if _, more := p.skip(); more {
			err = p.fail("expected the end after one value")
		}
	}
	if err != nil {
		return Nil, fmt.Errorf("JSON %s, byte %d: %w", quoteShort(text), errPos(err), err)
	}
	return v, nil
}

// jsonParser reads JSON (RFC 8259) from a buffer, strictly. If the buffer is not the
// final one, a value that touches its end may continue, and is an error marked as cut.
type jsonParser struct {
	buf    []byte
	pos    int
	final  bool
	depth  int
	intern *interner

	// Arrays and objects are translated to canonical EDN in out. These buffers are reused.
	out     []byte
	entries []jsonEntry // of the objects that are open
}

func (p *jsonParser) fail(format string, a ...any) error {
	return &syntaxError{pos: p.pos, message: fmt.Sprintf(format, a...)}
}

func (p *jsonParser) cut(inside string) error {
	return &syntaxError{pos: len(p.buf), message: "expected the rest of " + inside + ", found the end of the text", cut: true}
}

// skip skips whitespace and returns the byte that follows; more is false at the end of
// the buffer.
func (p *jsonParser) skip() (c byte, more bool) {
	for p.pos < len(p.buf) {
		switch c := p.buf[p.pos]; c {
		case ' ', '\t', '\r', '\n':
			p.pos++
		default:
			return c, true
		}
	}
	return 0, false
}

// expect skips the given byte, or returns an error.
func (p *jsonParser) expect(want byte, inside string) error {
	c, more := p.skip()
	if !more {
		return p.cut(inside)
	}
	if c != want {
		return p.fail("expected %q in %s, found %s", want, inside, p.found())
	}
	p.pos++
	return nil
}

// found describes what is at pos.
func (p *jsonParser) found() string {
	for _, literal := range foreignLiterals {
		if bytes.HasPrefix(p.buf[p.pos:], []byte(literal)) {
			return quoteShort(literal)
		}
	}
	return quoteFirstCharacter(p.buf[p.pos:])
}

// foreignLiterals are what Python and JavaScript print where JSON has no such value.
var foreignLiterals = []string{"NaN", "Infinity", "None", "True", "False", "undefined"}

// quoteFirstCharacter quotes no more than a syntax error needs, since the text that follows may be a secret.
func quoteFirstCharacter(text []byte) string {
	_, size := utf8.DecodeRune(text)
	return quoteShort(string(text[:size]))
}

func (p *jsonParser) value() (Value, error) {
	c, more := p.skip()
	if !more {
		return Nil, p.cut("a value")
	}
	switch c {
	case '"':
		b, err := p.text()
		return Value{kind: StringKind, text: p.intern.string(b)}, err
	case '{', '[':
		return p.collection(c)
	case 't':
		return Bool(true), p.word("true")
	case 'f':
		return Bool(false), p.word("false")
	case 'n':
		return Nil, p.word("null")
	}
	if c == '-' || c >= '0' && c <= '9' {
		return p.number()
	}
	return Nil, p.fail("expected a JSON value, found %s", p.found())
}

func (p *jsonParser) word(w string) error {
	rest := p.buf[p.pos:]
	if len(rest) < len(w) && string(rest) == w[:len(rest)] {
		return p.cut("a value")
	}
	if len(rest) < len(w) || string(rest[:len(w)]) != w {
		return p.fail("expected a JSON value, found %s", p.found())
	}
	p.pos += len(w)
	return nil
}

// text reads a string literal. The result may be a part of the buffer.
func (p *jsonParser) text() ([]byte, error) {
	start := p.pos + 1
	ascii := byte(0)
	for i, c := range p.buf[start:] {
		switch {
		case c == '"':
			b := p.buf[start : start+i]
			if ascii >= utf8.RuneSelf && !utf8.Valid(b) {
				return nil, p.fail("expected UTF-8 in the string, found other bytes")
			}
			p.pos = start + i + 1
			return b, nil
		case c == '\\':
			return p.escaped(start, start+i)
		case c < ' ':
			p.pos = start + i
			return nil, p.fail("expected no control character in a string, found %q", c)
		}
		ascii |= c
	}
	return nil, p.cut("a string")
}

// escaped continues from the first backslash, at i.
func (p *jsonParser) escaped(start, i int) ([]byte, error) {
	text := slices.Clone(p.buf[start:i])
	for i < len(p.buf) {
		c := p.buf[i]
		switch {
		case c == '"':
			if !utf8.Valid(text) {
				return nil, p.fail("expected UTF-8 in the string, found other bytes")
			}
			p.pos = i + 1
			return text, nil
		case c < ' ':
			p.pos = i
			return nil, p.fail("expected no control character in a string, found %q", c)
		case c != '\\':
			text = append(text, c)
			i++
			continue
		}
		r, size := unescape(p.buf[i:])
		if size > 0 && p.buf[i+1] >= '0' && p.buf[i+1] <= '7' {
			size = -1 // octal exists only in EDN
		}
		switch {
		case size == 0:
			return nil, p.cut("a string")
		case size < 0:
			p.pos = i
			return nil, p.fail(`expected one of the escapes \n \t \r \b \f \/ \" \\ \uXXXX, found %s`, p.found())
		}
		text = utf8.AppendRune(text, r)
		i += size
	}
	return nil, p.cut("a string")
}

// number reads an integer, of any size, or a float.
func (p *jsonParser) number() (Value, error) {
	start, i := p.pos, p.pos
	if p.buf[i] == '-' {
		i++
	}
	first := i
	n := int64(0)
	for i < len(p.buf) && p.buf[i] >= '0' && p.buf[i] <= '9' {
		n = n*10 + int64(p.buf[i]-'0')
		i++
	}
	digits := i - first
	float := false
	for i < len(p.buf) && numberByte(p.buf[i]) {
		float = true
		i++
	}
	if i-start > longestNumber {
		return Nil, p.fail(longNumber, longestNumber)
	}
	if i == len(p.buf) && !p.final {
		return Nil, p.cut("a number")
	}
	token := p.buf[start:i]
	if digits == 0 || digits > 1 && p.buf[first] == '0' {
		return Nil, p.fail("expected a number, found %s", quoteShort(string(token)))
	}
	p.pos = i
	switch {
	case float:
		return p.float(start, first+digits, token)
	case digits > 19 || n < 0: // 19 digits that overflow give a negative number
		big, _ := new(big.Int).SetString(string(token), 10)
		return bigInt(big), nil
	case first > start:
		n = -n
	}
	return Int(n), nil
}

func numberByte(c byte) bool {
	return c >= '0' && c <= '9' || c == '.' || c == 'e' || c == 'E' || c == '+' || c == '-'
}

// float checks what follows the integer part, which Go would parse less strictly.
func (p *jsonParser) float(start, i int, token []byte) (Value, error) {
	end := start + len(token)
	digits := func() bool {
		from := i
		for i < end && p.buf[i] >= '0' && p.buf[i] <= '9' {
			i++
		}
		return i > from
	}
	ok := true
	if p.buf[i] == '.' {
		i++
		ok = digits()
	}
	if ok && i < end && (p.buf[i] == 'e' || p.buf[i] == 'E') {
		i++
		if i < end && (p.buf[i] == '+' || p.buf[i] == '-') {
			i++
		}
		ok = digits()
	}
	f, err := strconv.ParseFloat(string(token), 64)
	if !ok || i < end || err != nil {
		p.pos = start
		return Nil, p.fail("expected a number, found %s", quoteShort(string(token)))
	}
	return Float(f), nil
}

func (p *jsonParser) enter() error {
	if p.depth++; p.depth > deepest {
		return p.fail("values nest deeper than %d levels", deepest)
	}
	return nil
}

// collection reads the array or object that begins with c.
func (p *jsonParser) collection(c byte) (Value, error) {
	p.out, p.entries = p.out[:0], p.entries[:0]
	switch err := p.translate(); {
	case err != nil:
		return Nil, err
	case c == '[':
		return Value{kind: ListKind, text: string(p.out)}, nil
	case p.out[0] == '{':
		return Value{kind: MapKind, text: string(p.out)}, nil
	}
	return ParseEDN(string(p.out)) // see ednField
}

// translate reads a value and appends it to out.
func (p *jsonParser) translate() error {
	switch c, _ := p.skip(); {
	case c == '[':
		return p.array()
	case c == '{':
		return p.object()
	case c-'1' < 9: // most values are short integers, which are the same in EDN
		rest := p.buf[p.pos:]
		if _, n := digits(rest); 0 < n && n < len(rest) && !numberByte(rest[n]) {
			p.out = append(p.out, rest[:n]...)
			p.pos += n
			return nil
		}
	}
	v, err := p.value()
	p.out = v.appendEDN(p.out)
	return err
}

func (p *jsonParser) array() error {
	if err := p.enter(); err != nil {
		return err
	}
	p.pos++
	p.out = append(p.out, '[')
	for c, more := p.skip(); !more || c != ']'; {
		if err := p.translate(); err != nil {
			return err
		}
		switch c, more = p.skip(); {
		case !more:
			return p.cut("an array")
		case c == ',':
			p.pos++
			p.out = append(p.out, ' ')
		case c != ']':
			return p.fail("expected ',' or ']' in an array, found %s", p.found())
		}
	}
	p.pos++
	p.depth--
	p.out = append(p.out, ']')
	return nil
}

// jsonEntry is where a field's name and value begin in jsonParser.out, and where it ends.
type jsonEntry struct{ name, value, end int }

func (p *jsonParser) object() error {
	if err := p.enter(); err != nil {
		return err
	}
	start, from, outer := p.pos, len(p.out), len(p.entries)
	for first := true; ; first = false {
		name, more, err := p.field(first)
		if err != nil {
			return err
		}
		if !more {
			break
		}
		e := jsonEntry{name: len(p.out)}
		p.out = append(appendQuoted(p.out, string(name)), ' ')
		e.value = len(p.out)
		if err := p.translate(); err != nil {
			return err
		}
		e.end = len(p.out)
		p.entries = append(p.entries, e)
	}
	p.depth--
	entries := p.entries[outer:]
	p.entries = p.entries[:outer]
	if len(entries) == 1 && bytes.HasPrefix(p.out[from:], []byte(`"`+ednField+`" "`)) {
		quoted := jsonParser{buf: p.out, pos: entries[0].value}
		text, _ := quoted.text() // a canonical string is valid JSON
		v, err := ParseEDN(string(text))
		if err != nil {
			p.pos = start
			return p.fail("expected EDN in the field %q: %v", ednField, err)
		}
		p.out = v.appendEDN(p.out[:from])
	} else if !p.joinEntries(from, entries) {
		p.pos = start
		return p.fail("expected every field of an object once, found one twice")
	}
	return nil
}

// joinEntries replaces the entries at the end of out by their map, as mapText writes it.
// It reports whether all names differ.
func (p *jsonParser) joinEntries(from int, entries []jsonEntry) bool {
	text := p.out
	byName := func(a, b jsonEntry) int { return bytes.Compare(text[a.name:a.value], text[b.name:b.value]) }
	slices.SortFunc(entries, byName)
	out := append(text, '{')
	for i, e := range entries {
		if i > 0 {
			if byName(entries[i-1], e) == 0 {
				return false
			}
			out = append(out, ", "...)
		}
		out = append(out, text[e.name:e.end]...)
	}
	p.out = append(append(out[:from], out[len(text):]...), '}')
	return true
}

// field reads the name of an object's next field and its colon. For the first field, pos
// is at the opening brace, which it skips; more is false at the end of the object, which
// it skips too.
func (p *jsonParser) field(first bool) (name []byte, more bool, err error) {
	if first {
		p.pos++
	}
	c, ok := p.skip()
	if !ok {
		return nil, false, p.cut("an object")
	}
	if c == '}' {
		p.pos++
		return nil, false, nil
	}
	if !first {
		if c != ',' {
			return nil, false, p.fail("expected ',' or '}' in an object, found %s", p.found())
		}
		p.pos++
		if c, ok = p.skip(); !ok {
			return nil, false, p.cut("an object")
		}
	}
	if c != '"' {
		return nil, false, p.fail("expected a field's name in quotes, found %s", p.found())
	}
	if name, err = p.text(); err != nil {
		return nil, false, err
	}
	return name, true, p.expect(':', "an object")
}
