package histories

// This file lets other packages read histories whose fields do not have our names. They read raw
// records (lists of named fields), rename the fields, convert them with ParseEvent, and pass the
// events to Builder.AddAt.

// scanEDNOrText is ScanRecords for the formats other than JSON.
func scanEDNOrText(src *Plaintext, o ReadOptions, take func(line int, fields []Field) error) (s Summary, err error) {
	defer func() { err = nameInput(err, o.Name) }()
	s.Format = o.Format
	w := newWindow(src) // the parsers' input buffer
	// In raw mode, the EDN parser interprets no field, and puts all of them into d.Extra.
	w.raw = true
	var fields []Field
	end, err := decodeStream(w, s.Format, func(d *decoded) error {
		s.Events++
		if s.Format != Text {
			return take(d.line, d.Extra)
		}
		// A line of text has no field names, so give its columns the names that they have in JSONL.
		process := Int(int64(d.Process.Client))
		if !d.Process.IsClient() {
			process = String(d.Process.String())
		}
		fields = append(fields[:0], Field{"process", process}, Field{"type", String(d.Type.String())}, Field{"f", String(d.F)}, Field{"value", d.Value})
		if d.Error != "" {
			fields = append(fields, Field{"error", String(d.Error)})
		}
		return take(d.line, fields)
	})
	end.of(src) // adds a warning if the compressed data was cut off
	s.Whole, s.Notes = end.whole, end.notes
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
