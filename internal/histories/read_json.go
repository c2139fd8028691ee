package histories

import (
	"bytes"
	"slices"
	"strings"
)

// event reads an object's fields into e; pos is at the opening brace.
func (p *jsonParser) event(e *Event) error {
	start := p.pos
	f := newFields(e)
	for first := true; ; first = false {
		name, more, err := p.field(first)
		if err != nil {
			return err
		}
		if !more {
			break
		}
		at := p.pos
		v, err := p.value()
		if err != nil {
			return err
		}
		if err := f.set(name, v); err != nil {
			for at < len(p.buf) && ednSpace[p.buf[at]] {
				at++
			}
			return &syntaxError{pos: at, message: err.Error(), code: codeOf(err)}
		}
	}
	if err := f.done(); err != nil {
		return &syntaxError{pos: start, message: err.Error(), code: codeOf(err)}
	}
	return nil
}

// readJSON reads one array of objects, or objects one after another, over any
// number of lines.
func readJSON(w *window, s *stream) (ending, error) {
	return readObjects(w, ScanOptions{}, func(p *jsonParser, line int) error {
		e, err := s.slot(line)
		if err != nil {
			return err
		}
		if err = p.event(e); err != nil {
			s.drop()
		}
		return err
	})
}

// skipTo skips the fields of an object up to an array of records, or to the object's end. It begins and ends within
// some nested objects, whose names are given as prefixes such as "log.".
func (p *jsonParser) skipTo(o ScanOptions, first bool, prefixes []string) (found bool, _ []string, err error) {
	for {
		name, more, err := p.field(first)
		first = false
		if err != nil || (!more && len(prefixes) == 0) {
			return false, nil, err
		}
		if !more {
			prefixes = slices.Clip(prefixes[:len(prefixes)-1])
			continue
		}
		member := Field{Name: strings.Join(prefixes, "") + string(name)}
		c, _ := p.skip()
		if c == '[' && (member.Name == o.List || (o.IsList != nil && o.IsList(member.Name))) {
			p.pos++
			return true, prefixes, nil
		}
		if c == '{' && strings.HasPrefix(o.List, member.Name+".") {
			prefixes = append(slices.Clip(prefixes), string(name)+".")
			first = true
			continue
		}
		if member.Value, err = p.value(); err != nil {
			return false, nil, err
		}
		if o.Member != nil {
			o.Member(member)
		}
	}
}

// offerLine passes the next line to o.Text, and consumes it if that takes it. It may only read more of the line instead.
func offerLine(w *window, o ScanOptions) (hasProgressed bool, err error) {
	text, _, isWhole := bytes.Cut(w.buf[w.pos:], []byte{'\n'})
	if !isWhole && !w.eof {
		return true, w.more()
	}
	isTaken, err := o.Text(w.line, text)
	if isTaken {
		w.pass(w.pos + len(text))
	}
	return isTaken, err
}

// readObjects is readJSON with a function that reads each object. If o.List is set, an object with an
// array in that field stands for the array.
func readObjects(w *window, o ScanOptions, read func(p *jsonParser, line int) error) (ending, error) {
	p := jsonParser{intern: new(interner)}
	var end ending
	const (
		before = iota // nothing read yet
		bare          // objects without an array
		opened        // inside the array, an object or its end may follow
		item          // inside the array, after an object
		comma         // inside the array, after a comma
		closed        // after the array
	)
	state, events := before, 0
	var closing *Closing
	var prefixesOfList []string
	wrapped := false // the array is in an object, which has not ended
	for {
		p.buf, p.pos, p.final, p.depth = w.buf, w.pos, w.eof, 0
		c, more := p.skip()
		if !more {
			w.pass(p.pos)
			if !w.eof {
				if err := w.more(); err != nil {
					return end, err
				}
				continue
			}
			if state == opened || state == item || state == comma {
				end.warn(CodeTruncated, "the text ends before the ']' that closes the history; everything before was read")
			}
			if closing != nil {
				end.notes = append(end.notes, closing.Doubts(events)...)
			}
			end.whole = state == closed && len(end.notes) == 0
			return end, nil
		}
		if o.Text != nil && c != '{' {
			w.pass(p.pos)
			hasProgressed, err := offerLine(w, o)
			if err != nil {
				return end, err
			}
			if hasProgressed {
				continue
			}
		}
		next := state
		switch {
		case state == before && c == '[':
			next = opened
		case state == item && c == ',':
			next = comma
		case (state == item || state == opened) && c == ']':
			next = closed
		}
		if next != state {
			state = next
			w.pass(p.pos + 1)
			continue
		}
		var err error
		if (state == closed && wrapped) || (o.List != "" && c == '{' && !wrapped) {
			start, found := p.pos, false
			var prefixes []string
			if found, prefixes, err = p.skipTo(o, !wrapped, prefixesOfList); err == nil && (found || wrapped) {
				prefixesOfList = prefixes
				if wrapped = found; found {
					state = opened
				}
				w.pass(p.pos)
				continue
			}
			p.pos = start
		}
		switch {
		case err != nil:
		case state == closed:
			err = p.fail("expected the end after the array, found %s", p.found())
		case state == item:
			err = p.fail("expected ',' or ']' after an event, found %s", p.found())
		case closing != nil:
			err = &syntaxError{pos: p.pos, message: afterClosing, code: CodeJoined}
		case c != '{':
			err = p.fail("expected an event, an object such as {\"process\":0,\"type\":\"invoke\",…}, found %s", p.found())
		default:
			start := p.pos
			line, _ := w.lineAt(start)
			if err = read(&p, line); err == nil {
				events++
				break
			}
			if closing = parseClosing(p.buf[start:min(p.pos, len(p.buf))]); closing != nil { // JSONL that became an array
				err = nil
			}
		}
		switch {
		case err == nil:
			w.pass(p.pos)
			if state == opened || state == comma {
				state = item
			} else if state == before {
				state = bare
			}
		case isCut(err) && !w.eof:
			if err := w.more(); err != nil {
				return end, err
			}
		case isCut(err):
			end.warn(CodeTruncated, cutWarning)
			return end, nil
		default:
			return end, w.inputError(err)
		}
	}
}
