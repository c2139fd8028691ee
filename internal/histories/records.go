package histories

import "io"

// This file lets other packages read histories whose fields do not have our names. They read raw
// records (lists of named fields), rename the fields, convert them with ParseEvent, and pass the
// events to Builder.AddAt.

// ReadRecords calls take with the fields of each record in r, whatever their names and values. A
// record is a JSON object, an EDN map or a line of text. Of the options, only Format and Name
// apply. The closing line with which our JSONL files end is passed on like any other record.
func ReadRecords(r io.Reader, o ReadOptions, take func(line int, fields []Field) error) (Summary, error) {
	const reuseFields = false // take may keep the slice
	return readRecords(r, o, reuseFields, take)
}

// readRecords implements ReadRecords. reuseFields avoids allocations for ScanRecords: take must
// then not keep the slice of fields, and in the format Text a client's process is passed as a
// number instead of a string.
func readRecords(r io.Reader, o ReadOptions, reuseFields bool, take func(line int, fields []Field) error) (s Summary, err error) {
	defer func() { err = nameInput(err, o.Name) }()
	src, err := Decompress(r)
	if err != nil {
		return s, err
	}
	defer src.Close()
	s.Format = o.Format
	if s.Format == Auto {
		if s.Format, err = detect(src); err != nil {
			return s, err
		}
	}
	w := newWindow(src) // the parsers' input buffer
	// In raw mode, the JSON and EDN parsers interpret no field, and put all of them into d.Extra.
	w.raw = true
	w.lent = reuseFields
	var fields []Field
	end, err := decodeStream(w, s.Format, func(d *decoded) error {
		s.Events++
		if s.Format != Text {
			return take(d.line, d.Extra)
		}
		// A line of text has no field names, so give its columns the names that they have in JSONL.
		process := Int(int64(d.Process.Client))
		if !reuseFields || !d.Process.IsClient() {
			process = String(d.Process.String())
			fields = nil // allocate a new slice
		}
		fields = append(fields[:0], Field{"process", process}, Field{"type", String(d.Type.String())}, Field{"f", String(d.F)}, Field{"value", d.Value})
		if d.Error != "" {
			fields = append(fields, Field{"error", String(d.Error)})
		}
		return take(d.line, fields)
	})
	end.of(src) // adds a warning if the compressed data was cut off
	s.Whole, s.Warnings, s.Notes = end.whole, Texts(end.notes), end.notes
	return s, err
}

// ParseEvent builds an event from fields that are named as in JSONL. Index and Process.Client are
// -1 if they are not given.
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

// SplitKey splits a value of the form [key value] into e.Key and e.Value, as ReadOptions.Keyed
// does.
func (e *Event) SplitKey() error { return splitKey(e, 0) }

// AddAt is like Add, but its errors and warnings refer to the given line of the source.
func (b *Builder) AddAt(e *Event, line int) error { return b.add(e, line, &draft{}) }
