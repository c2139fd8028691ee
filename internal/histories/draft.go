package histories

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
)

// A draft is a line of JSONL whose value, a list of steps, has not been parsed yet.
//
// Most of a history of transactions repeats earlier text: an answer repeats its request,
// and a list that was read repeats the one read before. Comparing text is much cheaper
// than parsing it. So the Builder keeps the draft of a request until the answer arrives,
// and then reads both in one pass.
//
// That pass accepts only the usual steps, whose values are integers or strings. Any other
// draft is settled: its line is parsed like every other line, with the same errors.
type draft struct {
	text     []byte // the line, with a capacity for draftSlack more bytes; empty for no draft
	from, to int32  // the value in text
}

// draftSlack lets a draft be read eight bytes at a time up to its end.
const draftSlack = 16

func (d *draft) exists() bool  { return len(d.text) > 0 }
func (d *draft) remove()       { d.text = d.text[:0] }
func (d *draft) value() []byte { return d.text[d.from:d.to] }

// draft skips a list that contains no colon, and so no map, and describes it in d.
func (s *scanner) draft(line []byte, d *draft) bool {
	end := len(s.rest) - 1
	if colon := bytes.IndexByte(s.rest, ':'); colon >= 0 { // after the name of the next field
		end = bytes.LastIndexByte(s.rest[:colon], ',')
	}
	if end < 2 || s.rest[0] != '[' || s.rest[end-1] != ']' || cap(line)-len(line) < draftSlack {
		return false
	}
	from := len(line) - len(s.rest)
	*d = draft{line, int32(from), int32(from + end)}
	s.rest = s.rest[end:]
	return true
}

// copy makes d a copy of another draft, whose text is about to be overwritten.
func (d *draft) copy(other *draft) {
	d.text = append(slices.Grow(d.text[:0], len(other.text)+draftSlack), other.text...)
	d.from, d.to = other.from, other.to
}

// settle parses the value of a draft into v, and removes the draft. It does nothing if
// there is no draft.
func (d *draft) settle(p *jsonParser, line int, v *Value) error {
	if !d.exists() {
		return nil
	}
	s := scanner{d.value(), true}
	if *v = s.list(p.intern, ',', "null"); !s.ok || len(s.rest) > 0 {
		var e Event
		p.buf, p.pos, p.depth, p.final = d.text, 0, 0, true
		if err := p.eventLine(&e); err != nil {
			return &InputError{Line: line, Column: errPos(err) + 1, Message: err.Error(), Code: codeOf(err)}
		}
		*v = e.Value
	}
	d.remove()
	return nil
}

// packDrafts returns the data for the request and the answer of an operation. ok is false
// if the drafts must be settled.
func (d *Data) packDrafts(asked, answer *draft, happened bool) (argument, result Datum, ok bool) {
	if !asked.exists() || !answer.exists() {
		return nilDatum, nilDatum, false
	}
	t := d.transactions()
	start := len(t.steps)
	switch request, text := asked.value(), answer.value(); {
	case bytes.HasPrefix(request, []byte(`[["send"`)):
		ok = happened && t.draftSends(d, request, text)
	case happened || bytes.Equal(request, text):
		ok = t.draftSteps(d, request, text)
	}
	if !ok {
		t.cut(start)
		return nilDatum, nilDatum, false
	}
	if result = t.end(); !happened {
		return result, nilDatum, true
	}
	return result | askedMark, result, true
}

// draftSteps adds the steps of an answer if it differs from the request only in what was
// read, and in versions. That proves that the request is valid too.
func (t *transactions) draftSteps(d *Data, request, answer []byte) bool {
	text := answer[:len(answer)+draftSlack]
	compared := 0 // how much of text was compared with the request
	for at := 1; ; at = spaced(text, at+2) {
		var kind StepKind
		switch name := text[at : at+10]; {
		case string(name[:5]) == `["r",`:
			kind, at = StepRead, at+5
		case string(name) == `["append",`:
			kind, at = StepAppend, at+10
		case string(name[:5]) == `["w",`:
			kind, at = StepWrite, at+5
		default:
			return false
		}
		key, head, start := t.draftKey(d, kind, text, at)
		if start == 0 {
			return false
		}
		step := packedStep{head: head}
		switch {
		case kind == StepRead && text[start] == '[':
			step.head |= listBit
			step.first, step.second, at = t.draftList(key, text, start)
		case string(text[start:start+4]) == "null":
			at = start + 4
		case text[start] == '"':
			var x Datum
			x, at = d.draftString(text, start)
			step = stepOf(head, x)
		default:
			var n int64
			n, at = draftInt(text, start)
			step = stepOf(head, intDatum(n))
		}
		if at == 0 {
			return false
		}
		if kind == StepRead {
			if !skip(&request, text[compared:start]) || !skip(&request, []byte("null")) {
				return false
			}
			compared = at
		}
		if text[at] == ',' {
			version, end := draftInt(text, spaced(text, at+1))
			if end == 0 || !skip(&request, text[compared:at]) {
				return false
			}
			t.setVersion(uint64(version) + 2)
			at, compared = end, end
		}
		t.add(step)
		if at+2 >= len(answer) || string(text[at:at+2]) != "]," {
			return at+2 == len(answer) && text[at] == ']' && bytes.Equal(request, answer[compared:])
		}
	}
}

// draftSends is like draftSteps for messages that were sent: the request ["send",3,57]
// has the answer ["send",3,[17,57]].
func (t *transactions) draftSends(d *Data, request, answer []byte) bool {
	text := answer[:len(answer)+draftSlack]
	compared := 0
	for at := 1; string(text[at:at+8]) == `["send",`; at = spaced(text, at+3) {
		_, head, pair := t.draftKey(d, StepSend, text, at+8)
		if pair == 0 || text[pair] != '[' {
			return false
		}
		offset, comma := draftInt(text, pair+1)
		if comma == 0 || text[comma] != ',' {
			return false
		}
		start := spaced(text, comma+1)
		n, end := draftInt(text, start)
		value := intDatum(n)
		if end == 0 {
			value, end = d.draftString(text, start)
		}
		if end == 0 || !skip(&request, text[compared:pair]) || !skip(&request, text[start:end]) {
			return false
		}
		t.setVersion(uint64(offset) + 2)
		t.add(stepOf(head, value))
		if at, compared = end, end+1; at+3 >= len(answer) || string(text[at:at+3]) != "]]," {
			return string(answer[at:]) == "]]]" && string(request) == "]]"
		}
	}
	return false
}

// skip removes a prefix from text, and reports whether it was there.
func skip(text *[]byte, prefix []byte) (ok bool) {
	*text, ok = bytes.CutPrefix(*text, prefix)
	return ok
}

// spaced returns the position after the space that may follow a comma.
func spaced(text []byte, at int) int {
	if text[at] == ' ' {
		return at + 1
	}
	return at
}

// The following functions read from a position in a draft. They return the position after
// what they read, or 0 if they found something else.

// draftInt reads a non-negative integer of at most 18 digits.
func draftInt(text []byte, at int) (n int64, end int) {
	n, length := digits(text[at:])
	for end = at + length; text[end]-'0' <= 9; end++ {
		n = n*10 + int64(text[end]-'0')
	}
	if length == 0 || end-at > 18 || text[at] == '0' && length > 1 {
		return 0, 0
	}
	return n, end
}

// draftString reads a string without escapes.
func (d *Data) draftString(text []byte, at int) (x Datum, end int) {
	s := scanner{text[at:], true}
	if content := s.text(); s.ok && len(s.rest) > draftSlack {
		return d.packASCII(content), at + len(content) + 2
	}
	return nilDatum, 0
}

// wordEnd reads a string without escapes, spaces and commas. In a list of these, the
// separators can be found without parsing.
func wordEnd(text []byte, at int) (end int) {
	for end = at + 1; end < len(text)-draftSlack; end++ {
		switch c := text[end]; {
		case c == '"':
			return end + 1
		case c <= ' ' || c >= 0x7f || c == ',' || c == '\\':
			return 0
		}
	}
	return 0
}

// draftKey reads the key of a step and the comma after it.
func (t *transactions) draftKey(d *Data, kind StepKind, text []byte, at int) (key int32, head uint32, end int) {
	ok := false
	if at = spaced(text, at); text[at] == '"' && kind != StepSend { // the name of a log needs LogKey
		s := scanner{text[at:], true}
		if name := s.text(); s.ok && len(s.rest) > draftSlack {
			key, ok = t.namedKey(d, name)
			end = at + len(name) + 2
		}
	} else if n, after := draftInt(text, at); after > 0 && text[after] == ',' { // do not number the 1 of 1.5
		key, ok = t.key(intDatum(n))
		end = after
	}
	if !ok || text[end] != ',' || t.usual[kind] == 0 {
		return 0, 0, 0
	}
	return key, t.head(key, t.usual[kind]-1), spaced(text, end+1)
}

// namedKey returns the number of a key that is a string. Few keys are in use at one time,
// so a small cache has most of them.
func (t *transactions) namedKey(d *Data, name []byte) (key int32, ok bool) {
	recent := &t.recent[internHash(name)%uint64(len(t.recent))]
	if !recent.ok || recent.name != string(name) {
		recent.name = string(name)
		recent.key, recent.ok = t.key(d.Pack(String(recent.name)))
	}
	return recent.key, recent.ok
}

type recentKey struct {
	name string
	key  int32
	ok   bool
}

// draftList reads a list of integers and words. It returns a stored list of the key that begins
// with them, and the length of their text there.
func (t *transactions) draftList(key int32, text []byte, at int) (list, length uint32, end int) {
	text = text[at+1:]
	var newest *stepList
	n := 0 // how much of text is known to be valid
	if i := t.newest[key]; i >= 0 && t.lists[i].plain {
		list, newest = uint32(i), &t.lists[i]
		var same int
		same, n = t.lastRead[list%uint32(len(t.lastRead))].shared(list, newest, text)
		if text[n] == ']' && (same == len(newest.text) || same == 0 || newest.text[same] == ' ') {
			return list, uint32(same), at + n + 2
		}
		if same < len(newest.text) || text[n] != ',' {
			n = 0
		}
	}
	known := n
	for text[n] != ']' {
		if n > 0 {
			if text[n] != ',' {
				return 0, 0, 0
			}
			n = spaced(text, n+1)
		}
		if text[n] == '"' {
			n = wordEnd(text, n)
		} else {
			_, n = draftInt(text, n)
		}
		if n == 0 {
			return 0, 0, 0
		}
	}
	if known > 0 {
		newest.text = appendElements(newest.text, text[known:n])
		return list, uint32(len(newest.text)), at + n + 2
	}
	elements := appendElements(make([]byte, 0, 32), text[:n])
	return t.list(key, string(elements), true), uint32(len(elements)), at + n + 2
}

// lastRead is the beginning of a stored list as a draft spelt it. The next read mostly begins with
// the same bytes, which are then compared all at once.
type lastRead struct {
	list   uint32
	length int // in the stored list
	text   []byte
}

// shared is stepList.shared for the list with a number, from the start.
func (r *lastRead) shared(list uint32, l *stepList, text []byte) (ofList, ofText int) {
	if r.list != list || !bytes.HasPrefix(text, r.text) {
		r.list, r.length, r.text = list, 0, r.text[:0]
	}
	r.length, ofText = l.shared(r.length, text, len(r.text))
	r.text = append(r.text, text[len(r.text):ofText]...)
	return r.length, ofText
}

// shared returns up to where a plain list and a draft's text are the same, given that they are up
// to ofList and ofText. For each space of the list, the draft has a comma and perhaps a space.
func (l *stepList) shared(ofList int, text []byte, ofText int) (int, int) {
	l.text = slices.Grow(l.text, 8)
	for list := l.text; ; {
		w := binary.LittleEndian.Uint64(list[ofList : ofList+8])
		w |= ^(w&^highs + (0x7f-' ')*ones) >> 7 & ones * (',' - ' ') // all other bytes are above a space
		if w ^= binary.LittleEndian.Uint64(text[ofText:]); w == 0 && ofList+8 <= len(list) {
			ofList, ofText = ofList+8, ofText+8
			continue
		}
		n := bits.TrailingZeros64(w) / 8
		if left := len(list) - ofList; n >= left {
			return len(list), ofText + left
		}
		if ofList, ofText = ofList+n, ofText+n; text[ofText] != ' ' || ofText == 0 || text[ofText-1] != ',' {
			return ofList, ofText
		}
		ofText++
	}
}

// appendElements appends integers and words of a draft, with a space between them.
func appendElements(dst, text []byte) []byte {
	dst = slices.Grow(dst, len(text))
	for _, c := range text {
		switch c {
		case ',':
			dst = append(dst, ' ')
		case ' ':
		default:
			dst = append(dst, c)
		}
	}
	return dst
}
