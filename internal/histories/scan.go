package histories

import (
	"bytes"
	"io"
)

// This file has ScanRecords, which reads a large file as raw records, without interpreting them as
// events. A record is a list of fields, which may have any names.
//
// Most of the code is there for speed. For JSON, jsonRecords predicts the name of each field, and
// parseValueFast handles the common values. For EDN, the reader in read_edn.go calls
// parsePlainEDNRecord. Each of the three falls back to the general parser for anything unusual.

// ScanOptions say how ScanRecords reads a source. Of the ReadOptions, only Format and Name apply.
type ScanOptions struct {
	ReadOptions
	// List names the field that holds the array of records, if the file is one JSON object that
	// wraps them, as in {"events": [...]}. A field of a nested object is named like log.entries.
	List string
	// The function IsList reports whether a further array in the wrapping object holds records too.
	// The function Member receives each field of that object that holds no records, possibly more
	// than once. Both may be nil.
	IsList func(name string) bool
	Member func(Field)
	// The function Opens reports whether to flatten the nested object in the named field. For
	// example, "input": {"key": 1} then becomes two fields: input with an empty map, and input.key
	// with the value 1. Flattening is not guaranteed, so the caller must still expect whole
	// objects. Opens may be nil.
	Opens func(name string) bool
	// The function Text is offered each line of JSONL that does not begin with an object. A line that it does not take
	// is an error. Text may be nil.
	Text func(line int, text []byte) (isTaken bool, err error)
}

// ScanRecords calls take with the fields of each record in r, whatever their names and values. A
// record is a JSON object, an EDN map or a line of text. The slice of fields is valid only until
// take returns. Of the ReadOptions, only Format and Name apply. The closing line with which our
// JSONL files end is passed on like any other record.
func ScanRecords(r io.Reader, o ScanOptions, take func(line int, fields []Field) error) (s Summary, err error) {
	src, err := Decompress(r)
	if err == nil && o.Format == Auto {
		o.Format, err = detect(src)
	}
	if err != nil {
		return s, nameInput(err, o.Name)
	}
	defer src.Close()
	if o.Format != JSON && o.Format != JSONL {
		return scanEDNOrText(src, o.ReadOptions, take)
	}
	records := &jsonRecords{ScanOptions: o, take: take}
	end, err := readObjects(newWindow(src), o, records.readRecord)
	end.of(src) // adds a warning if the compressed data was cut off
	s = Summary{Format: o.Format, Events: records.numRecords, Whole: end.whole, Notes: end.notes}
	return s, nameInput(err, o.Name)
}

// jsonRecords reads JSON objects as records. Most records in a file have the same fields in the
// same order:
//
//	{"f": "read", "key": 1}
//	{"f": "write", "key": 2}
//
// In the first record, the reader learns that the value of f is followed by the text `, "key":`. In
// the second record, it only compares the input with that text. If they are equal, the next field
// is key, and its name need not be parsed or looked up.
type jsonRecords struct {
	ScanOptions
	take       func(line int, fields []Field) error
	root       fieldNode
	fields     []Field
	numRecords int // the records passed to take
	attempt    int // counts the calls of readRecord, including failed ones
	numNodes   int // the size of the tree below root
}

// fieldNode stands for one field name that has occurred in the file. The nodes form a tree: the
// children of the root are the fields of a record, and the children of any other node are the
// fields of the flattened object in that field.
type fieldNode struct {
	path        string // the full name, such as input.key
	children    map[string]*fieldNode
	first, next fieldPrediction // predict the first child, and the field that follows this one
	lastAttempt int             // the last attempt that saw this field, to detect duplicates
	// lastString is the field's last value, if that was a string without escapes. Many fields repeat it.
	lastString string
}

// fieldPrediction says which field came at some point of a record last time.
type fieldPrediction struct {
	text  string // the input from the end of the previous value up to the field's value
	field *fieldNode
}

// maxFieldNodes is the size at which the tree of field names is discarded. It bounds the memory for
// files in which every record has new names. mostFields is the limit for a single record.
const maxFieldNodes = 16 * mostFields

// readRecord parses one object, and passes its fields to take.
func (r *jsonRecords) readRecord(p *jsonParser, line int) error {
	if r.numNodes > maxFieldNodes {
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
	// Each iteration reads one field: first its name, and then its value.
	for prediction := &outer.first; ; {
		end := p.pos + len(prediction.text)
		if prediction.field != nil && end <= len(p.buf) && string(p.buf[p.pos:end]) == prediction.text {
			p.pos = end
		} else {
			// The prediction is missing or wrong. Parse the name, and remember it for next time.
			start := p.pos
			isFirst := prediction == &outer.first
			name, hasField, err := p.field(isFirst)
			if err != nil || !hasField { // without a further field, the object has ended
				return err
			}
			field := r.findOrAddField(outer, name)
			p.skip() // so that the prediction includes the space after the colon
			*prediction = fieldPrediction{text: string(p.buf[start:p.pos]), field: field}
		}
		field := prediction.field
		firstByte, _ := p.skip() // skips white space
		switch {
		case field.lastAttempt == r.attempt:
			return p.fail("expected every field once, found %s twice", quoteShort(field.path))
		case len(r.fields) >= mostFields:
			return p.fail("expected a record with at most %d fields, found more", mostFields)
		case firstByte == '{' && r.shouldFlatten(p, field):
			r.addField(field.path, Value{kind: MapKind, text: "{}"})
			if err := r.readObject(p, field); err != nil {
				return err
			}
		case firstByte == '"' && p.skipString(field.lastString):
			r.addField(field.path, Value{kind: StringKind, text: field.lastString})
		default:
			start := p.pos
			v, err := p.parseValueFast(firstByte)
			if err != nil {
				return err
			}
			if v.kind == StringKind && p.pos-start == len(v.text)+len(`""`) && len(v.text) <= longestInterned {
				field.lastString = v.text
			}
			r.addField(field.path, v)
		}
		field.lastAttempt = r.attempt
		prediction = &field.next
	}
}

// addField fills the new field in place. Appending a literal copies it through the stack, which stalls the processor.
func (r *jsonRecords) addField(name string, v Value) {
	r.fields = append(r.fields, Field{})
	f := &r.fields[len(r.fields)-1]
	f.Name = name
	f.Value.kind = v.kind
	f.Value.num = v.num
	f.Value.text = v.text
}

// shouldFlatten reports whether the entries of the object at p's position become fields of the
// record. An object such as {"#edn": ":timeout"} is never flattened. It is how our JSON encodes a
// single value that JSON has no type for.
func (r *jsonRecords) shouldFlatten(p *jsonParser, field *fieldNode) bool {
	return r.Opens != nil && r.Opens(field.path) && !bytes.HasPrefix(p.buf[p.pos:], []byte(`{"#`))
}

// skipString consumes the string at p's position, if it is exactly a text between quotes.
func (p *jsonParser) skipString(text string) bool {
	end := p.pos + 1 + len(text)
	if end >= len(p.buf) || p.buf[end] != '"' || string(p.buf[p.pos+1:end]) != text {
		return false
	}
	p.pos = end + 1
	return true
}

// parseValueFast parses the next value, whose first byte is c. It has a fast path for integers and
// for strings without escapes, and leaves everything else to p.value.
func (p *jsonParser) parseValueFast(c byte) (Value, error) {
	// A scanner consumes text from the front. Its field ok becomes false at the first unexpected
	// byte.
	s := scanner{rest: p.buf[p.pos:], ok: true}
	v := Nil
	switch {
	case '0' <= c && c <= '9':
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
		n = &fieldNode{path: string(name)}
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

// parsePlainEDNRecord is the fast path for a record in EDN, such as {:f :read, :value 1}. It puts
// all fields of the map at the start of text into e.Extra, reusing that slice, and returns the
// map's length in bytes. If ok is false, the caller must use the general parser.
func parsePlainEDNRecord(text []byte, in *interner, e *Event) (n int, ok bool) {
	s := scanner{rest: text, ok: true}
	s.literal("{")
	*e = Event{Extra: e.Extra[:0]}
	const maxPlainFields = 32 // the search for a duplicate name takes quadratic time
	for s.ok && len(e.Extra) < maxPlainFields {
		f := Field{Name: in.string(s.keyword())}
		s.literal(" ")
		if len(s.rest) > 0 && s.rest[0] == ':' {
			f.Value = Keyword(in.string(s.keyword()))
		} else {
			f.Value = s.value(in, ' ', "nil")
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
