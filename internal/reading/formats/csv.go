package formats

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// The limits of a table; see docs/reference/file-formats.md.
const (
	maxTitleLines = 20
	maxColumns    = 1000
	maxRowBytes   = 1 << 20
)

// table says where the header of a CSV file is.
type table struct {
	comma        rune
	offset, line int // bytes and lines before it
}

func (t table) newCSVReader(in io.Reader) *csv.Reader {
	c := csv.NewReader(in)
	c.Comma = t.comma
	c.FieldsPerRecord = -1
	c.TrimLeadingSpace = t.comma != '\t'
	c.ReuseRecord = true
	return c
}

// findTable looks for a line that names the columns of operations or events.
func (r *reading) findTable(head []byte) (t table, ok bool) {
	if text := bytes.TrimSpace(head); !r.CSV && (r.Format != histories.Auto || len(text) == 0 || bytes.ContainsAny(text[:1], "{[(")) {
		return t, false
	}
	for line := range bytes.Lines(head) {
		for _, t.comma = range ",;\t|" {
			if !bytes.ContainsRune(line, t.comma) {
				continue
			}
			names, _ := t.newCSVReader(bytes.NewReader(line)).Read()
			has := func(role string) bool { return r.bestNameForRole(role, names) != "" }
			hasTime := has("time") || has("call") || has("return") || slices.ContainsFunc(names, func(name string) bool { return isCalled(name, otherTimeNames...) })
			hasWords := slices.ContainsFunc(names, func(name string) bool { return isCalled(name, otherFunctionNames...) })
			isScriptLog := t.line <= maxTitleLines && hasTime && (has("duration") || has("f") || has("role") || has("leader") || hasWords)
			if isScriptLog || (has("call") && has("return")) || (has("duration") && has("f")) || (has("process") && (has("type") || has("f"))) {
				return t, true
			}
			if t.line <= maxTitleLines && hasTime && hasColumnOfRoles(t.firstRows(head)) {
				return t, true
			}
		}
		if t.offset, t.line = t.offset+len(line), t.line+1; t.line > 50*maxTitleLines { // far enough to name the limit
			break
		}
	}
	return t, false
}

// firstRows returns the header and some rows of a table, given the beginning of its file.
func (t table) firstRows(head []byte) (rows [][]string) {
	const maxRows = 50
	in := t.newCSVReader(bytes.NewReader(head[t.offset:]))
	for len(rows) < maxRows {
		row, err := in.Read()
		if err != nil {
			break
		}
		rows = append(rows, slices.Clone(row))
	}
	return rows
}

// hasColumnOfRoles reports whether some column below the header has words such as leader and follower.
func hasColumnOfRoles(rows [][]string) bool {
	columns := map[int][]histories.Value{}
	for _, row := range rows[min(1, len(rows)):] {
		for i, cell := range row {
			if cell != "" {
				columns[i] = append(columns[i], histories.String(cell))
			}
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(columns)), areRoles)
}

// columnName matches what a header may plausibly call a column, such as "zk_state" or "Sent (ms)".
var columnName = regexp.MustCompile(`^[\pL_@][\pL\d_.@ ()/%-]{0,39}$`)

// columnsOfUnknownTable returns the header of a text that is plainly a table, or nil.
func columnsOfUnknownTable(head []byte) []string {
	for _, comma := range ",;\t|" {
		rows := table{comma: comma}.firstRows(head)
		if len(rows) < 2 || len(rows[0]) < 2 || len(rows[1]) != len(rows[0]) {
			continue
		}
		if !slices.ContainsFunc(rows[0], func(name string) bool { return name != "" && !columnName.MatchString(name) }) {
			return rows[0]
		}
	}
	return nil
}

// knownTables ends the error about a table of an unknown kind.
const knownTables = `These kinds of table can be read:
  operations         client,op,key,value,start,end (or a duration instead of the end)
  events             process,type,f,value
  messages           time,event,topic,partition,offset,value
  polls of roles     time,node,role
  polls of leaders   time,node,leader,epoch
  a lock's log       time,instance,event
If your columns have other names, give them with --field, such as --field call=begin,return=done,f=verb.
See docs/reference/file-formats.md`

// rowReader reads the rows of a table. Most have no quotes, and are split without package csv,
// which takes three times as long.
type rowReader struct {
	table
	limited  io.LimitedReader
	buffered *bufio.Reader
	quoted   *csv.Reader
	counted  int // the lines that it has read
	row      []string
}

// next returns the next row, which may be empty, and its line.
func (r *rowReader) next() (row []string, line int, err error) {
	ahead, _ := r.buffered.Peek(r.buffered.Buffered())
	if n := bytes.IndexByte(ahead, '\n'); n >= 0 && bytes.IndexByte(ahead[:n], '"') < 0 {
		text := string(ahead[:n])
		from := 0
		r.row = r.row[:0]
		for i := range n {
			if text[i] == byte(r.comma) {
				r.row = append(r.row, text[from:i])
				from = i + 1
			}
		}
		r.line++
		_, err = r.buffered.Discard(n + 1)
		r.row = append(r.row, text[from:])
		return r.row, r.line, err
	}
	r.limited.N = 2 * maxRowBytes // the reader reads ahead
	from := r.quoted.InputOffset()
	row, err = r.quoted.Read()
	bad, damaged := errors.AsType[*csv.ParseError](err)
	if r.quoted.InputOffset()-from > maxRowBytes {
		return nil, r.line + 1, &histories.InputError{Message: fmt.Sprintf("expected a row of at most %d MB, found a longer one", maxRowBytes>>20)}
	} else if damaged {
		return nil, r.line + bad.StartLine - r.counted, &histories.InputError{Message: fmt.Sprintf("expected CSV: %v", bad.Err)}
	} else if err != nil {
		return nil, r.line + 1, err
	}
	first, _ := r.quoted.FieldPos(0)
	last, _ := r.quoted.FieldPos(len(row) - 1)
	last += strings.Count(row[len(row)-1], "\n")
	line = r.line + first - r.counted
	r.line += last - r.counted
	r.counted = last
	return row, line, nil
}

// readRows reads the rows below the header, except empty ones and repeated headers.
func (r *reading) readRows(s text, t table, f *file) error {
	r.noteChange("CSV with %q between the columns, and the header in line %d", t.comma, t.line+1)
	r.partial = true
	r.format = "csv"
	r.comma = t.comma
	if _, err := io.CopyN(io.Discard, s.Plaintext, int64(t.offset)); err != nil {
		return err
	}
	in := &rowReader{table: t, limited: io.LimitedReader{R: s.Plaintext}}
	in.buffered = bufio.NewReaderSize(&in.limited, 1<<16)
	in.quoted = t.newCSVReader(in.buffered)
	var header, names []string
	var rec record
	at := item{file: s.name}
	for {
		if fields := in.eventAhead(); fields != nil && header != nil {
			return f.refuseEventInTable(record{in.line + 1, fields})
		}
		row, line, err := in.next()
		_, damaged := err.(*histories.InputError)
		switch at.line = line; {
		case err == io.EOF && s.isCut():
			return at.errorf("expected the rest of the compressed file, which is cut off")
		case err == io.EOF:
			return nil
		case damaged:
			return at.withLocation(err)
		case err != nil:
			return err
		}
		cells := len(row)
		row[0] = strings.TrimPrefix(row[0], "\ufeff")
		for i, text := range row {
			if n := len(text); n > 0 && (text[0]-'!' > '~'-'!' || text[n-1]-'!' > '~'-'!') {
				row[i] = strings.TrimSpace(text)
			}
		}
		for len(row) > 0 && row[len(row)-1] == "" {
			row = row[:len(row)-1]
		}
		switch {
		case header == nil:
			header = slices.Clone(row)
			if err := distinctColumns(header); err != nil {
				return at.withLocation(err)
			}
			for i, name := range header {
				names = append(names, cmp.Or(name, fmt.Sprintf("column %d", i+1)))
			}
		case len(row) == 0 || slices.Equal(row, header) || (cells == 1 && row[0][0] == '#'):
		case cells == 1 && strings.HasPrefix(row[0], "```"):
			return at.errorf("expected a row, found a Markdown code fence; remove the lines with ```")
		case cells < len(header) || len(row) > len(header):
			return at.errorf("expected %d columns as in the header, found %d", len(header), cells)
		default:
			first := rec.line == 0
			rec = record{at.line, rec.fields[:0]}
			for i, name := range names {
				if i < len(row) && row[i] != "" {
					rec.fields = append(rec.fields, histories.Field{Name: name, Value: parseCell(row[i])})
				} else if first { // the first record names all columns
					rec.fields = append(rec.fields, histories.Field{Name: name})
				}
			}
			if err := f.addRecord(rec); err != nil {
				return err
			}
		}
	}
}

func distinctColumns(header []string) error {
	if len(header) > maxColumns {
		return fmt.Errorf("expected at most %d columns, found %d", maxColumns, len(header))
	}
	seen := map[string]bool{}
	for _, name := range header {
		if seen[name] {
			return fmt.Errorf("expected every column once, found %q twice", name)
		}
		seen[name] = name != ""
	}
	return nil
}

// parseCell returns the value of a cell that is not empty. Numbers other than plain integers stay
// text, so that 007 is not 7, and times keep their digits.
func parseCell(text string) (v histories.Value) {
	n := int64(0)
	i := 0
	for ; i < len(text) && text[i]-'0' <= 9; i++ {
		n = 10*n + int64(text[i]-'0')
	}
	if i == len(text) && i < 19 && (text[0] != '0' || i == 1) {
		return histories.Int(n)
	}
	whole := strings.TrimSuffix(text, ".0") // data frames write a column with gaps so
	if digits := strings.TrimPrefix(whole, "-"); isDigits(digits) && (digits[0] != '0' || whole == "0") {
		if n, err := strconv.ParseInt(whole, 10, 64); err == nil {
			return histories.Int(n)
		}
	}
	is := func(word string) bool { return len(text) == len(word) && strings.EqualFold(text, word) }
	switch {
	case is("true") || is("false"):
		return histories.Bool(is("true"))
	case is("null") || is("nil") || is("<nil>") || text == `\N`:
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

func isDigits(text string) bool {
	for i := range len(text) {
		if text[i]-'0' > 9 {
			return false
		}
	}
	return text != ""
}
