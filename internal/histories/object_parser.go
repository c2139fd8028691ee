package histories

// An ObjectParser parses one JSON object after another, as fast as ScanRecords does, and flattens the nested ones.
type ObjectParser struct {
	records jsonRecords
	parser  jsonParser
}

// NewObjectParser returns a parser that has not seen any object.
func NewObjectParser() *ObjectParser {
	o := &ObjectParser{parser: jsonParser{intern: new(interner), final: true}}
	o.records.Opens = func(string) bool { return true }
	o.records.take = func(int, []Field) error { return nil }
	return o
}

// Parse returns the fields of a text that begins with a brace. They are valid until the next call.
func (o *ObjectParser) Parse(text []byte) ([]Field, error) {
	p := &o.parser
	p.buf, p.pos, p.depth = text, 0, 0
	if err := o.records.readRecord(p, 0); err != nil {
		return nil, err
	}
	if _, hasMore := p.skip(); hasMore {
		return nil, p.fail("expected the end of the line after the object, found %s", p.found())
	}
	return o.records.fields, nil
}
