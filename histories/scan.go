package histories

import (
	"io"
	"strings"
)

// ScanOptions say how ScanRecords reads a source. Of the ReadOptions, only Format and Name apply.
type ScanOptions struct {
	ReadOptions
	// List names the field that holds the records, if a JSON object wraps them.
	List string
	// IsList reports whether another array in that object holds records too. Member is called with the
	// object's other fields, perhaps more than once. Both may be nil.
	IsList func(name string) bool
	Member func(Field)
	// Opens reports whether the caller wants only the entries of the object in a field. These may
	// then follow as fields with names such as input.key, and the field itself holds an empty map.
	Opens func(name string) bool
}

// ScanRecords is a faster ReadRecords. The slice of fields is valid only until take returns.
func ScanRecords(r io.Reader, o ScanOptions, take func(line int, fields []Field) error) (s Summary, err error) {
	src, err := Decompress(r)
	if err == nil && o.Format == Auto {
		o.Format, err = detect(src)
	}
	if err != nil {
		return s, nameInput(err, o.Name)
	}
	if o.Format != JSON && o.Format != JSONL {
		return readRecords(src, o.ReadOptions, true, take)
	}
	defer src.Close()
	records := &jsonRecords{ScanOptions: o, take: take}
	end, err := readObjects(newWindow(src), o, records.readRecord)
	end.of(src)
	return Summary{o.Format, records.numRecords, end.whole, Texts(end.notes), end.notes}, nameInput(err, o.Name)
}

// jsonRecords reads JSON objects as records. Most have the same fields in the same order, so the
// text between two values is compared with what stood there the last time, and not parsed.
type jsonRecords struct {
	ScanOptions
	take       func(line int, fields []Field) error
	root       fieldNode
	fields     []Field
	numRecords int // of the records taken
	attempt    int // to read one
	numNodes   int
}

// fieldNode is a field that was seen in some record.
type fieldNode struct {
	path        string // with the names of the objects around it
	children    map[string]*fieldNode
	first, next fieldPrediction // the field that began it, and the one that followed it
	lastAttempt int             // the last try in which it stood
}

type fieldPrediction struct {
	text  string // from the value before up to the colon
	field *fieldNode
}

func (r *jsonRecords) readRecord(p *jsonParser, line int) error {
	if r.numNodes > 16*mostFields {
		r.root = fieldNode{}
		r.numNodes = 0
	}
	r.fields = r.fields[:0]
	r.attempt++
	if err := r.readObject(p, &r.root); err != nil {
		return err
	}
	r.numRecords++
	return r.take(line, r.fields)
}

func (r *jsonRecords) readObject(p *jsonParser, outer *fieldNode) error {
	for guess := &outer.first; ; {
		if end := p.pos + len(guess.text); guess.field != nil && end <= len(p.buf) && string(p.buf[p.pos:end]) == guess.text {
			p.pos = end
		} else {
			from := p.pos
			name, more, err := p.field(guess == &outer.first)
			if err != nil || !more {
				return err
			}
			*guess = fieldPrediction{string(p.buf[from:p.pos]), r.findOrAddField(outer, name)}
		}
		n := guess.field
		c, _ := p.skip()
		switch {
		case n.lastAttempt == r.attempt:
			return p.fail("expected every field once, found %s twice", quoteShort(n.path))
		case len(r.fields) >= mostFields:
			return p.fail("expected a record with at most %d fields, found more", mostFields)
		case c == '{' && r.Opens != nil && r.Opens(n.path) && !strings.HasPrefix(string(p.buf[p.pos:min(p.pos+3, len(p.buf))]), `{"#`):
			r.fields = append(r.fields, Field{n.path, Value{kind: MapKind, text: "{}"}})
			if err := r.readObject(p, n); err != nil {
				return err
			}
		default:
			v, err := p.parseValueFast(c)
			if err != nil {
				return err
			}
			r.fields = append(r.fields, Field{n.path, v})
		}
		n.lastAttempt = r.attempt
		guess = &n.next
	}
}

// parseValueFast is value with a short way for integers and plain strings. It begins with c.
func (p *jsonParser) parseValueFast(c byte) (Value, error) {
	s := scanner{p.buf[p.pos:], true}
	v := Nil
	switch {
	case c-'0' <= 9:
		v = Int(s.integer())
	case c == '"':
		v = Value{kind: StringKind, text: p.intern.string(s.text())}
	default:
		s.ok = false
	}
	if !s.ok {
		return p.value()
	}
	p.pos = len(p.buf) - len(s.rest)
	return v, nil
}

// findOrAddField returns a field of an object.
func (r *jsonRecords) findOrAddField(outer *fieldNode, name []byte) *fieldNode {
	n := outer.children[string(name)]
	if n == nil {
		n = (&fieldNode{path: string(name)})
		if outer != &r.root {
			n.path = outer.path + "." + n.path
		}
		if outer.children == nil {
			outer.children = map[string]*fieldNode{}
		}
		outer.children[string(name)] = n
		r.numNodes++
	}
	return n
}

// parsePlainEDNRecord is plainEDN for fields of any names. It reuses the additional fields of e.
func parsePlainEDNRecord(text []byte, in *interner, e *Event) (n int, ok bool) {
	s := scanner{text, true}
	s.literal("{")
	*e = Event{Extra: e.Extra[:0]}
	for s.ok && len(e.Extra) < 32 {
		f := Field{Name: in.string(s.keyword())}
		s.literal(" ")
		if len(s.rest) > 0 && s.rest[0] == ':' {
			f.Value = Keyword(in.string(s.keyword()))
		} else {
			f.Value = s.plainValue(in)
		}
		if !s.ok || e.hasExtra(f.Name) {
			break
		}
		e.Extra = append(e.Extra, f)
		if s.has("}") {
			return len(text) - len(s.rest), true
		} else if !s.has(", ") {
			s.literal(" ")
		}
	}
	return 0, false
}
