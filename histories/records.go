package histories

import "io"

// ReadRecords calls take with the fields of each object, map or line of a source, whatever
// their names and values. With ParseEvent and Builder.AddAt, it serves readers of histories
// that are spelt in other ways. Of the options, only Format and Name apply. The closing line
// of JSONL is a record like any other.
func ReadRecords(r io.Reader, o ReadOptions, take func(line int, fields []Field) error) (Summary, error) {
	return readRecords(r, o, false, take)
}

// readRecords is ReadRecords. If the fields are lent, take does not keep them, and a client of Text
// is a number.
func readRecords(r io.Reader, o ReadOptions, reuseFields bool, take func(line int, fields []Field) error) (s Summary, err error) {
	defer func() { err = nameInput(err, o.Name) }()
	src, err := Decompress(r)
	if err != nil {
		return s, err
	}
	defer src.Close()
	if s.Format = o.Format; s.Format == Auto {
		if s.Format, err = detect(src); err != nil {
			return s, err
		}
	}
	w := newWindow(src)
	w.raw = true
	w.lent = reuseFields
	var fields []Field
	end, err := decodeStream(w, s.Format, func(d *decoded) error {
		s.Events++
		if s.Format != Text {
			return take(d.line, d.Extra)
		}
		process := Int(int64(d.Process.Client))
		if !reuseFields || !d.Process.IsClient() {
			process = String(d.Process.String())
			fields = nil
		}
		fields = append(fields[:0], Field{"process", process}, Field{"type", String(d.Type.String())}, Field{"f", String(d.F)}, Field{"value", d.Value})
		if d.Error != "" {
			fields = append(fields, Field{"error", String(d.Error)})
		}
		return take(d.line, fields)
	})
	end.of(src)
	s.Whole, s.Warnings, s.Notes = end.whole, Texts(end.notes), end.notes
	return s, err
}

// ParseEvent returns the event with these fields, which are named as in JSONL. Index and
// Process.Client are -1 if they are not given.
func ParseEvent(all []Field) (e Event, err error) {
	f := newFields(&e)
	for _, field := range all {
		if err := f.set([]byte(field.Name), field.Value); err != nil {
			return e, err
		}
	}
	err = f.done()
	return e, err
}

// SplitKey moves the key out of the event's value, as ReadOptions.Keyed does.
func (e *Event) SplitKey() error { return splitKey(e, 0) }

// AddAt is like Add, but errors and warnings name a line of the source.
func (b *Builder) AddAt(e *Event, line int) error { return b.add(e, line, &draft{}) }
