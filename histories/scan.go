package histories

import (
	"io"
	"strings"
)

// This file has ScanRecords, the fast way to read the raw records (lists of named fields) of a
// large file whose fields may have any names.

// ScanOptions say how ScanRecords reads a source. Of the ReadOptions, only Format and Name apply.
type ScanOptions struct {
	ReadOptions
	// List names the field that holds the array of records, if the file is one JSON object that
	// wraps them, as in {"events": [...]}.
	List string
	// IsList reports whether another array in the wrapping object holds records too. Member is
	// called with each remaining field of that object, possibly more than once. Both may be nil.
	IsList func(name string) bool
	Member func(Field)
	// Opens reports whether the nested object in the named field should be flattened. The field may
	// then hold an empty map, and be followed by the object's entries as fields with names such as
	// input.key. Opens may be nil.
	Opens func(name string) bool
}

// ScanRecords is like ReadRecords, but faster. The slice of fields is valid only until take
// returns.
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

// jsonRecords reads JSON objects as records. Most records in a file have the same fields in the
// same order. So the reader remembers the text that followed each field's value last time, such as
// `, "key":`. If the same text comes again, it knows the next field without parsing its name.
type jsonRecords struct {
	ScanOptions
	take       func(line int, fields []Field) error
	root       fieldNode
	fields     []Field
	numRecords int // the records passed to take
	attempt    int // counts the calls of readRecord, including failed ones
	numNodes   int // the size of the tree below root
}

// fieldNode is a node in the tree of all field names seen so far. Its children are the fields of a
// flattened nested object.
type fieldNode struct {
	path        string // the full name, such as input.key
	children    map[string]*fieldNode
	first, next fieldPrediction // predict the first child, and the field that follows this one
	lastAttempt int             // the last attempt that saw this field, to detect duplicates
}

// fieldPrediction says which field came at some point of a record last time.
type fieldPrediction struct {
	text  string // the input from the end of the previous value through the field's colon
	field *fieldNode
}

// readRecord parses one object, and passes its fields to take.
func (r *jsonRecords) readRecord(p *jsonParser, line int) error {
	// Bound the memory for files in which every record has new field names.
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

// readObject appends the fields of the next JSON object to r.fields. outer is the field that holds
// the object, or &r.root for the record itself.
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

// parseValueFast parses the next value, whose first byte is c. It has a fast path for integers and
// for strings without escapes, and leaves everything else to p.value.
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

// findOrAddField returns the child of outer with the given name, and creates it if necessary.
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

// parsePlainEDNRecord is the fast path for a record in EDN, as plainEDN is for an event. It puts
// all fields of the map at the start of text into e.Extra, reusing that slice, and returns the
// map's length in bytes. If ok is false, the caller must use the general parser.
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
