package histories

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Writer writes events in one of the formats. It is buffered; call Close to be sure that
// everything is written.
//
// A line of JSONL is an object with the fields index, time, process, type, f, key, value,
// node, path, version, error and the fields of Event.Extra, in this order; unknown or
// empty ones are omitted, except value. The last line is {"end":true,"events":N} with the
// number of events before it, so that a reader can detect missing ones. Values that JSON
// cannot represent are written as described at Value.MarshalJSON, so that every event can
// be read back unchanged.
//
// EDN is one map per line with the same fields as keywords, as Jepsen writes it. JSON is
// one array with one object per line, in the form that elle-cli reads; it has no
// keywords, sets or keys that are not strings, so some information is lost.
type Writer struct {
	w      *bufio.Writer
	format Format
	events int
	bytes  int // of the events
	line   []byte
	err    error
}

// NewWriter returns a Writer for format JSONL, EDN or JSON.
func NewWriter(w io.Writer, format Format) (*Writer, error) {
	switch format {
	case JSONL, EDN, JSON:
		return &Writer{w: bufio.NewWriterSize(w, 1<<16), format: format}, nil
	}
	return nil, fmt.Errorf("expected one of the formats jsonl, edn, json to write, found %s", format)
}

// Write writes one event.
func (w *Writer) Write(e *Event) error {
	if w.err != nil {
		return w.err
	}
	w.line = w.line[:0]
	switch w.format {
	case EDN:
		w.line = append(e.appendEDN(w.line), '\n')
	case JSON:
		separator := ",\n"
		if w.events == 0 {
			separator = "[\n"
		}
		w.line = append(w.line, separator...)
		w.line = e.appendJSON(w.line, Value.appendPlainJSON)
	default:
		w.line = append(e.appendLine(w.line), '\n')
	}
	w.events++
	w.bytes += len(w.line)
	_, w.err = w.w.Write(w.line)
	return w.err
}

// Close writes everything buffered and the end of the history. It does not close the
// underlying writer.
func (w *Writer) Close() error {
	if w.err != nil {
		return w.err
	}
	switch {
	case w.format == JSONL:
		_, w.err = w.w.Write(Closing{Events: w.events}.appendLine(nil))
	case w.format == JSON && w.events == 0:
		_, w.err = w.w.WriteString("[]\n")
	case w.format == JSON:
		_, w.err = w.w.WriteString("\n]\n")
	}
	if w.err == nil {
		w.err = w.w.Flush()
	}
	return w.err
}

// Leave writes everything buffered, but not the end of the history, so that readers know
// that events may be missing.
func (w *Writer) Leave() error {
	if w.err == nil {
		w.err = w.w.Flush()
	}
	return w.err
}

// CloseIncomplete is like Close for a history that is known to lack something, which then cannot pass. Only
// JSONL can say so. In the other formats, it writes nothing and returns an error.
func (w *Writer) CloseIncomplete(why string) error {
	if w.format != JSONL {
		return fmt.Errorf("%s cannot say that a history is incomplete, so it could pass; convert it to jsonl", w.format)
	}
	if w.err == nil {
		_, w.err = w.w.Write(Closing{Events: w.events, Incomplete: why}.appendLine(nil))
	}
	return w.Leave()
}

// Abort ends the output in the middle of an event, after an error. Whoever reads it from a pipe then knows that it is
// cut off. It writes nothing if all events are still buffered.
func (w *Writer) Abort() {
	if w.err == nil && w.w.Buffered() < w.bytes {
		_, w.err = w.w.WriteString("{")
		_ = w.Leave() // the caller has a better error
	}
}

// appendLine appends the event as a line of JSONL, without its end.
func (e *Event) appendLine(dst []byte) []byte { return e.appendJSON(dst, Value.appendJSON) }

func (e *Event) appendJSON(dst []byte, value func(Value, []byte) []byte) []byte {
	dst = append(dst, `{"index":`...)
	dst = strconv.AppendInt(dst, int64(e.Index), 10)
	if e.Time != UnknownTime {
		dst = append(dst, `,"time":`...)
		dst = strconv.AppendInt(dst, e.Time, 10)
	}
	dst = append(dst, `,"process":`...)
	if e.Process.IsClient() {
		dst = strconv.AppendInt(dst, int64(e.Process.Client), 10)
	} else {
		dst = appendQuoted(dst, e.Process.Name)
	}
	dst = append(dst, `,"type":"`...)
	dst = append(dst, e.Type.String()...)
	dst = append(dst, `","f":`...)
	dst = appendQuoted(dst, e.F)
	if !e.Key.IsNil() {
		dst = value(e.Key, append(dst, `,"key":`...))
	}
	dst = value(e.Value, append(dst, `,"value":`...))
	text := func(name, s string) {
		if s != "" && !e.hasExtra(name) {
			dst = append(append(append(dst, `,"`...), name...), `":`...)
			dst = appendQuoted(dst, s)
		}
	}
	text("node", e.Node)
	text("path", e.Path)
	if n, known := e.Version.Get(); known {
		dst = strconv.AppendInt(append(dst, `,"version":`...), n, 10)
	}
	text("error", e.Error)
	for i := range e.Extra {
		dst = append(appendQuoted(append(dst, ','), e.Extra[i].Name), ':')
		dst = value(e.Extra[i].Value, dst)
	}
	return append(dst, '}')
}

// hasExtra reports whether Extra has a field of that name, which then replaces the
// event's own because it has more information.
func (e *Event) hasExtra(name string) bool {
	for i := range e.Extra {
		if e.Extra[i].Name == name {
			return true
		}
	}
	return false
}

func (e *Event) appendEDN(dst []byte) []byte {
	dst = append(dst, `{:index `...)
	dst = strconv.AppendInt(dst, int64(e.Index), 10)
	if e.Time != UnknownTime {
		dst = strconv.AppendInt(append(dst, `, :time `...), e.Time, 10)
	}
	dst = append(append(dst, `, :type :`...), e.Type.String()...)
	dst = append(dst, `, :process `...)
	if e.Process.IsClient() {
		dst = strconv.AppendInt(dst, int64(e.Process.Client), 10)
	} else {
		dst = appendEDNName(dst, e.Process.Name)
	}
	dst = append(dst, `, :f `...)
	if e.F == "" {
		dst = append(dst, "nil"...)
	} else {
		dst = appendEDNName(dst, e.F)
	}
	if !e.Key.IsNil() {
		dst = e.Key.appendEDN(append(dst, `, :key `...))
	}
	value := e.Value
	if f := slices.Index(knownFunctions, e.F); f >= 0 && Func(f).HasSteps() {
		value = withKeywords(value)
	}
	dst = value.appendEDN(append(dst, `, :value `...))
	text := func(name, s string) {
		if s != "" && !e.hasExtra(name) {
			dst = append(append(append(dst, `, :`...), name...), ' ')
			dst = appendQuoted(dst, s)
		}
	}
	text("node", e.Node)
	text("path", e.Path)
	if n, known := e.Version.Get(); known {
		dst = strconv.AppendInt(append(dst, `, :version `...), n, 10)
	}
	text("error", e.Error)
	for i := range e.Extra {
		dst = appendEDNName(append(dst, `, `...), e.Extra[i].Name)
		dst = e.Extra[i].Value.appendEDN(append(dst, ' '))
	}
	return append(dst, '}')
}

// appendEDNName writes a name as a keyword, or as a string if it is not a valid keyword.
func appendEDNName(dst []byte, name string) []byte {
	if isKeywordName(name) {
		return append(append(dst, ':'), name...)
	}
	return appendQuoted(dst, name)
}

func isKeywordName(name string) bool {
	if name == "" || !utf8.ValidString(name) || name[0] == ':' {
		return false
	}
	for _, c := range []byte(name) {
		if c <= ' ' || c == 0x7f || c >= utf8.RuneSelf || ednDelimiter[c] || strings.IndexByte("\\^@`~", c) >= 0 {
			return false
		}
	}
	return true
}
