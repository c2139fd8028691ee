package split

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/go-logfmt/logfmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
)

// A pairParser parses logfmt, which the TextHandler of Go's log/slog writes:
//
//	time=2026-01-01T10:00:00.012Z level=INFO msg="request done" op=get key=a
//
// The zero value is ready.
type pairParser struct {
	// The decoder reads each line from input. It is replaced after an error, and for a line that is too long for it.
	input    bytes.Buffer
	decoder  *logfmt.Decoder
	maxBytes int
	fields   []histories.Field
	// hasLooseWords is set if the latest line had a name without an equals sign.
	hasLooseWords bool
}

// parse returns the pairs of a line, which are valid until the next call. As in a table, an empty value is like a
// missing field. A name without a value is a flag that is set.
func (p *pairParser) parse(text string) ([]histories.Field, error) {
	const usualLineBytes = 1 << 10
	if p.decoder == nil || len(text) >= p.maxBytes {
		p.input.Reset()
		p.maxBytes = 2*len(text) + usualLineBytes
		p.decoder = logfmt.NewDecoderSize(&p.input, p.maxBytes)
	}
	p.input.WriteString(text)
	p.input.WriteByte('\n')
	p.fields = p.fields[:0]
	p.hasLooseWords = false
	p.decoder.ScanRecord()
	for count := 1; p.decoder.ScanKeyval(); count++ {
		switch name := p.name(); {
		case count > maxColumns:
			return nil, fmt.Errorf("more than %d pairs", maxColumns)
		case len(p.decoder.Value()) > 0:
			p.fields = appendField(p.fields, name, cell.Parse(string(p.decoder.Value())))
		case !strings.Contains(text, name+"="):
			p.fields = appendField(p.fields, name, cell.Yes)
			p.hasLooseWords = true
		}
	}
	err := p.decoder.Err()
	if err != nil {
		p.decoder = nil
	}
	if bad, ok := errors.AsType[*logfmt.SyntaxError](err); ok {
		return nil, errors.New(bad.Msg)
	}
	return p.fields, err
}

// name returns the name of the present pair. It allocates only if the previous line had another name in this place.
func (p *pairParser) name() string {
	if previous := p.fields[len(p.fields):cap(p.fields)]; len(previous) > 0 && previous[0].Name == string(p.decoder.Key()) {
		return previous[0].Name
	}
	return string(p.decoder.Key())
}

// appendField appends a field under a name that the others do not have. slog lets an attribute have the name of
// another, such as time, and a prefix may have one too.
func appendField(fields []histories.Field, name string, v histories.Value) []histories.Field {
	for i := range fields {
		if fields[i].Name == name {
			return appendField(fields, name+"'", v)
		}
	}
	return append(fields, histories.Field{Name: name, Value: v})
}

func appendFields(fields, more []histories.Field) []histories.Field {
	for _, f := range more {
		fields = appendField(fields, f.Name, f.Value)
	}
	return fields
}

// FormatLogfmt writes some fields as a line of logfmt.
func FormatLogfmt(fields []histories.Field) string {
	var line strings.Builder
	encoder := logfmt.NewEncoder(&line)
	for _, f := range fields {
		_ = encoder.EncodeKeyval(f.Name, cell.Word(f.Value)) // it leaves out a field with an impossible name
	}
	return line.String()
}
