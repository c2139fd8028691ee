package split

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
	"strings"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// The limits of a table.
const (
	maxTitleLines = 20
	maxColumns    = 1000
	maxRowBytes   = 1 << 20
)

// minCSVBufferBytes is the size below which package csv would put a buffer of its own around ours.
const minCSVBufferBytes = 4096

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
func (s Splitter) findTable(head []byte) (t table, ok bool) {
	if text := bytes.TrimSpace(head); !s.CSV && (s.Format != histories.Auto || len(text) == 0 || bytes.ContainsAny(text[:1], "{[(")) {
		return t, false
	}
	for line := range bytes.Lines(head) {
		for _, t.comma = range ",;\t|" {
			if !bytes.ContainsRune(line, t.comma) {
				continue
			}
			names, _ := t.newCSVReader(bytes.NewReader(line)).Read()
			has := func(role string) bool { return s.Mapping.BestNameForRole(role, names) != "" }
			hasTime := has("time") || has("call") || has("return") || slices.ContainsFunc(names, func(name string) bool { return vocab.IsCalled(name, vocab.OtherTimeNames...) })
			hasWords := slices.ContainsFunc(names, func(name string) bool { return vocab.IsCalled(name, vocab.OtherFunctionNames...) })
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
	return slices.ContainsFunc(slices.Collect(maps.Values(columns)), cell.AreRoles)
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

// rowReader reads the rows of a table. Most are plain, and are split without package csv, which takes several times as long.
type rowReader struct {
	table
	limited  io.LimitedReader
	buffered *bufio.Reader
	quoted   *csv.Reader
	counted  int // the lines that it has read
	// recent has the values of the latest texts, by their hash. A log repeats its words and keys all the time.
	recent [1024]parsedCell
}

type parsedCell struct {
	text    string
	value   histories.Value
	isBlank bool
}

// nextPlain appends the fields of the next row, if that has a cell for each name and no quotes, and is plainly
// no header or remark. Otherwise it consumes nothing, and returns nil.
func (r *rowReader) nextPlain(names []string, fields []histories.Field) []histories.Field {
	const maxDigits = 18
	ahead, _ := r.buffered.Peek(r.buffered.Buffered())
	end := bytes.IndexByte(ahead, '\n')
	if end <= 0 || ahead[0] == '{' || ahead[0] >= utf8.RuneSelf || bytes.IndexByte(ahead[:end], '"') >= 0 {
		return nil
	}
	line := ahead[:end]
	at := 0
	for _, name := range names {
		if at > len(line) {
			return nil
		}
		from := at
		number := int64(0)
		for ; at < len(line) && line[at]-'0' <= 9; at++ {
			number = 10*number + int64(line[at]-'0')
		}
		digits := at - from
		hash := uint32(number)
		for ; at < len(line) && line[at] != byte(r.comma); at++ {
			hash = 31*hash + uint32(line[at])
		}
		text := line[from:at]
		at++
		if digits == len(text) && digits > 0 && digits <= maxDigits && (text[0] != '0' || digits == 1) {
			fields = append(fields, histories.Field{Name: name, Value: histories.Int(number)})
		} else if parsed := r.parseCell(text, hash); !parsed.isBlank {
			fields = append(fields, histories.Field{Name: name, Value: parsed.value})
		}
	}
	if at <= len(line) || len(fields) < 2 {
		return nil
	}
	if first, _ := fields[0].Value.AsString(); first == fields[0].Name {
		return nil
	}
	r.line++
	_, _ = r.buffered.Discard(end + 1) // these bytes are buffered
	return fields
}

func (r *rowReader) parseCell(text []byte, hash uint32) *parsedCell {
	parsed := &r.recent[hash%uint32(len(r.recent))]
	if parsed.text != string(text) || len(text) == 0 {
		*parsed = parsedCell{text: string(text), isBlank: true}
		if trimmed := strings.TrimSpace(parsed.text); trimmed != "" {
			parsed.value = cell.Parse(trimmed)
			parsed.isBlank = false
		}
	}
	return parsed
}

// next returns the next row, which may be empty, and its line.
func (r *rowReader) next() (row []string, line int, err error) {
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

// splitRows reads the rows below the header, except empty ones and repeated headers.
func (s Splitter) splitRows(source Text, text io.Reader, t table, summary *Summary) error {
	s.Begin(Syntax{Comma: t.comma, IsForeign: true, Note: fmt.Sprintf("CSV with %q between the columns, and the header in line %d", t.comma, t.line+1)})
	bufferSize := max(len(source.Head()), minCSVBufferBytes)
	if _, err := io.CopyN(io.Discard, text, int64(t.offset)); err != nil {
		return err
	}
	in := &rowReader{table: t, limited: io.LimitedReader{R: text}}
	in.buffered = bufio.NewReaderSize(&in.limited, bufferSize)
	in.quoted = t.newCSVReader(in.buffered)
	var header, names []string
	var rec Record
	for {
		if rec.Line > 0 { // the first record also has the empty columns
			if fields := in.nextPlain(names, rec.Fields[:0]); fields != nil {
				rec = Record{Line: in.line, Fields: fields}
				if err := s.Take(rec); err != nil {
					return err
				}
				continue
			}
		}
		if fields := in.eventAhead(); fields != nil && header != nil {
			return &EventInTableError{Record{Line: in.line + 1, Fields: fields}}
		}
		row, line, err := in.next()
		bad, damaged := errors.AsType[*histories.InputError](err)
		switch {
		case line == s.CutLine:
			return nil
		case err == io.EOF && source.IsCut():
			return source.errorAt(line, "expected the rest of the compressed file, which is cut off")
		case err == io.EOF:
			return nil
		case damaged:
			return source.errorAt(line, "%s", bad.Message)
		case err != nil:
			return err
		}
		cells := len(row)
		row[0] = strings.TrimPrefix(row[0], "\ufeff")
		for i, text := range row {
			row[i] = strings.TrimSpace(text)
		}
		for len(row) > 0 && row[len(row)-1] == "" {
			row = row[:len(row)-1]
		}
		switch {
		case header == nil:
			header = slices.Clone(row)
			if err := distinctColumns(header); err != nil {
				return source.errorAt(line, "%v", err)
			}
			for i, name := range header {
				names = append(names, cmp.Or(name, fmt.Sprintf("column %d", i+1)))
			}
		case len(row) == 0 || slices.Equal(row, header) || (cells < len(header) && strings.HasPrefix(row[0], "#")):
		case cells == 1 && strings.HasPrefix(row[0], "```"):
			return source.errorAt(line, "expected a row, found a Markdown code fence; remove the lines with ```")
		case len(row) == 1 && len(header) > 1 && isRemarkLine([]byte(row[0])):
			summary.Remarks = append(summary.Remarks, line)
		case cells < len(header) || len(row) > len(header):
			return source.errorAt(line, "expected %d columns as in the header, found %d", len(header), cells)
		default:
			first := rec.Line == 0
			rec = Record{Line: line, Fields: rec.Fields[:0]}
			for i, name := range names {
				if i < len(row) && row[i] != "" {
					rec.Fields = append(rec.Fields, histories.Field{Name: name, Value: cell.Parse(row[i])})
				} else if first { // the first record names all columns
					rec.Fields = append(rec.Fields, histories.Field{Name: name})
				}
			}
			if err := s.Take(rec); err != nil {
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

// An EventInTableError says that somebody has appended an event in JSON to a table.
type EventInTableError struct{ Event Record }

func (*EventInTableError) Error() string {
	return "expected a row of the table, found an event in JSON; write its fields into the columns"
}

// eventAhead returns the fields of the next line of a table, if that is an event in JSON. It does not consume the line.
func (r *rowReader) eventAhead() []histories.Field {
	ahead, _ := r.buffered.Peek(r.buffered.Buffered())
	if len(ahead) == 0 || ahead[0] != '{' {
		return nil
	}
	line, _, _ := bytes.Cut(ahead, []byte{'\n'})
	rec := Record{Fields: parseStructured(string(line))}
	if !IsOwnEvent(rec) {
		return nil
	}
	return rec.Fields
}
