package histories

import (
	"bytes"
	"strconv"
	"strings"
)

// maxProse is the length in bytes after which an error in free text is not continued:
// stack traces are long, and the cause is at their start.
const maxProse = 4096

// readText reads lines of columns: process, type, function, value and perhaps an error,
// as in history.txt, or with a prefix, as in Jepsen's log, or in brackets. If events
// start their lines, every line from the first event on must be an event or continue the
// error text of the one before it; otherwise other lines are skipped, as a log has many.
// A damaged event is rejected in any case, see columns.
func readText(w *window, s *stream) (ending, error) {
	var end ending
	intern := new(interner)
	var where columns
	// If the last event ends with an error in free text, lines that are not events
	// continue it.
	var prose *Event
	var now Event
	for {
		rest := w.buf[w.pos:]
		n := bytes.IndexByte(rest, '\n')
		if n < 0 {
			if !w.eof {
				if err := w.more(); err != nil {
					return end, err
				}
				continue
			}
			if len(rest) == 0 {
				return end, nil
			}
			n = len(rest)
		}
		next := w.pos + min(n+1, len(rest))
		line := bytes.TrimSpace(rest[:n])
		if len(line) == 0 {
			w.pass(next)
			continue
		}
		before, found, err := textEvent(&now, line, intern)
		if err == nil && !found {
			err = where.other(line, w.line, prose != nil)
		}
		lacksLineEnd := n == len(rest)
		if lacksLineEnd && err != nil {
			end.warn(CodeTruncated, cutWarning)
			return end, nil
		}
		if lacksLineEnd {
			end.warn(CodeCutOff, "the last line has no line end, so it may be cut off")
		}
		switch {
		case err != nil:
		case found:
			e, stopped := s.slot(w.line)
			if stopped != nil {
				return end, stopped
			}
			*e, prose = now, nil
			if e.Error != "" && !e.hasExtra("error") {
				prose = e
			}
			err = where.event(before)
		case where.first && len(prose.Error) < maxProse:
			prose.Error += "\n" + strings.ToValidUTF8(string(line), "\ufffd")
		}
		if err != nil {
			if e, ok := err.(*syntaxError); ok {
				err = &InputError{Line: w.line, Message: e.message, Code: e.code}
			}
			return end, err
		}
		w.pass(next)
	}
}

var textTypes = []struct {
	name string
	t    Type
}{{":invoke", Invoke}, {":ok", OK}, {":fail", Fail}, {":info", Info}}

// textEvent reads the event in a line, if there is one, and returns the text before it.
func textEvent(e *Event, line []byte, in *interner) (before []byte, found bool, err error) {
	if line[0] == '[' && line[len(line)-1] == ']' {
		// A tuple in brackets; if it is actually a log line, it has no event in its first
		// column.
		if before, found, err = textColumns(e, line[1:len(line)-1], in); found && len(before) == 0 {
			return before, found, err
		}
	}
	return textColumns(e, line, in)
}

func textColumns(e *Event, line []byte, in *interner) (before []byte, found bool, err error) {
	for i := 0; i < len(line); i++ {
		if line[i] != ':' || i == 0 || !isBlank(line[i-1]) {
			continue
		}
		for _, t := range textTypes {
			rest, ok := bytes.CutPrefix(line[i:], []byte(t.name))
			if !ok || len(rest) == 0 || !isBlank(rest[0]) {
				continue
			}
			process, start, ok := textProcess(line[:i])
			if !ok {
				continue
			}
			*e = Event{Index: unknownIndex, Time: UnknownTime, Process: process, Type: t.t}
			return line[:start], true, textRest(e, rest, in)
		}
	}
	return nil, false, nil
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

// textProcess reads the process that before ends with, and where it starts.
func textProcess(before []byte) (p Process, start int, ok bool) {
	before = bytes.TrimRight(before, " \t")
	start = bytes.LastIndexAny(before, " \t") + 1
	word := string(before[start:])
	if n, err := strconv.ParseUint(word, 10, 31); err == nil {
		return Process{Client: int(n)}, start, true
	}
	name, ok := strings.CutPrefix(word, ":")
	if !ok || !isKeywordName(name) || name == "type" {
		return Process{}, 0, false
	}
	return Process{Name: name}, start, true
}

// textRest reads the columns after the type.
func textRest(e *Event, rest []byte, in *interner) error {
	p := ednParser{buf: rest, final: true, intern: in}
	f, found, err := p.next(0)
	if err != nil {
		return err
	}
	if !found {
		return p.fail("expected a function after the type, found the end of the line")
	}
	e.F = functionName(f)
	start := p.pos
	if e.Value, found, err = p.next(0); err != nil {
		return err
	}
	if !found {
		return p.fail("expected a value after the function, such as nil, found the end of the line")
	}
	if n := unquoted(e, rest[start:], p.pos-start); n > 0 {
		p.pos += n
		e.Value = String(string(bytes.TrimSpace(rest[start:p.pos])))
	}
	// An error may be any text; if it is a single EDN value, it is read as that.
	column := bytes.TrimSpace(p.buf[p.pos:])
	if len(column) == 0 {
		return nil
	}
	p.pos = 0
	p.buf = column
	v, _, err := p.next(0)
	if err != nil || p.pos < len(column) || v.kind == SymbolKind {
		e.Error = strings.ToValidUTF8(string(column), "\ufffd")
		return nil
	}
	fields := fields{event: e}
	return fields.set([]byte("error"), v)
}

// unquoted returns how many more bytes belong to a value of which the first n were read.
// Jepsen prints strings without quotes, so a value ends only at a tab. Where spaces separate
// the columns, what follows may be an error instead, but hardly that of an invoke or ok.
func unquoted(e *Event, columns []byte, n int) int {
	more, _, _ := bytes.Cut(columns[n:], []byte{'\t'})
	words := bytes.TrimSpace(more)
	if len(words) == 0 || !e.Process.IsClient() || e.Type != Invoke && e.Type != OK {
		return 0
	}
	if columns[0] != '\t' && e.Value.kind != SymbolKind && (e.Value.kind != IntKind && e.Value.kind != FloatKind || bytes.ContainsAny(words[:1], `:[{";`)) {
		return 0
	}
	return len(more)
}
