package formats

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// The limits of a table; see docs/limits.md.
const (
	mostTitles = 20
	longestRow = 1 << 20
)

// table says where the header of a CSV file is.
type table struct {
	comma        rune
	offset, line int // bytes and lines before it
}

func (t table) reader(in io.Reader) *csv.Reader {
	c := csv.NewReader(in)
	c.Comma, c.FieldsPerRecord, c.TrimLeadingSpace = t.comma, -1, t.comma != '\t'
	return c
}

// findTable looks for a line that names the columns of operations or events.
func (r *reading) findTable(head []byte) (t table, ok bool) {
	if text := bytes.TrimSpace(head); !r.CSV && (r.Format != histories.Auto || len(text) == 0 || bytes.ContainsAny(text[:1], "{[(")) {
		return t, false
	}
	for line := range bytes.Lines(head) {
		for _, t.comma = range ",;\t|" {
			names, _ := t.reader(bytes.NewReader(line)).Read()
			has := func(role string) bool { return r.find(role, names) != "" }
			if has("call") && has("return") || has("process") && (has("type") || has("f")) {
				return t, true
			}
		}
		if t.offset, t.line = t.offset+len(line), t.line+1; t.line > mostTitles {
			break
		}
	}
	return t, false
}

// rows reads the rows below the header, except empty ones and repeated headers.
func (r *reading) rows(s Source, t table) (all []record, err error) {
	r.change("CSV with %q between the columns, and the header in line %d", t.comma, t.line+1)
	r.partial = true
	if _, err := io.CopyN(io.Discard, s.Text, int64(t.offset)); err != nil {
		return nil, err
	}
	limited := &io.LimitedReader{R: s.Text}
	in, at := t.reader(limited), item{file: s.Name}
	var header []string
	for {
		limited.N = 2 * longestRow // the reader reads ahead
		from := in.InputOffset()
		row, err := in.Read()
		bad, damaged := errors.AsType[*csv.ParseError](err)
		switch at.line++; {
		case in.InputOffset()-from > longestRow:
			return all, at.fail("expected a row of at most %d MB, found a longer one", longestRow>>20)
		case err == io.EOF && s.Text.Cut():
			return all, at.fail("expected the rest of the compressed file, which is cut off")
		case err == io.EOF:
			return all, nil
		case damaged:
			at.line = t.line + bad.StartLine
			return all, at.fail("expected CSV: %v", bad.Err)
		case err != nil:
			return all, err
		}
		at.line, _ = in.FieldPos(0)
		at.line += t.line
		cells := len(row)
		for i := range row {
			row[i] = strings.TrimSpace(strings.TrimPrefix(row[i], "\ufeff"))
		}
		for len(row) > 0 && row[len(row)-1] == "" {
			row = row[:len(row)-1]
		}
		switch {
		case header == nil:
			header = row
			if err := distinctColumns(header); err != nil {
				return nil, at.placed(err)
			}
		case len(row) == 0 || slices.Equal(row, header) || cells == 1 && row[0][0] == '#':
		case cells < len(header) || len(row) > len(header):
			return all, at.fail("expected %d columns as in the header, found %d", len(header), cells)
		default:
			rec := record{line: at.line}
			for i, name := range header {
				if i < len(row) && row[i] != "" {
					rec.fields = append(rec.fields, histories.Field{Name: name, Value: cell(row[i])})
				} else if len(all) == 0 { // the first record names all columns
					rec.fields = append(rec.fields, histories.Field{Name: name})
				}
			}
			all = append(all, rec)
		}
	}
}

func distinctColumns(header []string) error {
	seen := map[string]bool{}
	for _, name := range header {
		if seen[name] {
			return fmt.Errorf("expected every column once, found %q twice", name)
		}
		seen[name] = name != ""
	}
	return nil
}

// cell returns the value of a cell that is not empty. Numbers other than plain integers stay
// text, so that 007 is not 7, and times keep their digits.
func cell(text string) (v histories.Value) {
	whole := strings.TrimSuffix(text, ".0") // data frames write a column with gaps so
	if n, err := strconv.ParseInt(whole, 10, 64); err == nil && strconv.FormatInt(n, 10) == whole {
		return histories.Int(n)
	}
	switch lower := strings.ToLower(text); {
	case lower == "true" || lower == "false":
		return histories.Bool(lower == "true")
	case lower == "null" || lower == "nil" || lower == "<nil>":
		return histories.Nil
	case text[0] == '[' || text[0] == '{':
		if v.UnmarshalJSON([]byte(text)) == nil {
			return v
		}
		if v, err := histories.ParseEDN(text); err == nil {
			return v
		}
	}
	return histories.String(text)
}
