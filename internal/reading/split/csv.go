package split

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
)

// minCSVBufferBytes is the size below which package csv would put a buffer of its own around ours.
const minCSVBufferBytes = 4096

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

func (s Splitter) splitTable(t Text, header table, parser *lineParser) (Summary, error) {
	note := fmt.Sprintf("CSV with %q between the columns, and the header in line %d", header.comma, header.line+1)
	s.Begin(Syntax{Comma: header.comma, IsForeign: true, Note: note})
	if header.line > maxTitleLines && !header.isPrefixed {
		return Summary{}, t.errorAt(header.line+1, "expected at most %d lines above the header, found %d", maxTitleLines, header.line)
	}
	summary := Summary{Format: "csv"}
	lines := &lineCounter{Reader: t.Plaintext}
	s.Take = lines.watchRecords(s.Take)
	in := &rowReader{table: header, limited: io.LimitedReader{R: lines, N: 2 * maxRowBytes}}
	in.buffered = bufio.NewReaderSize(&in.limited, max(len(t.Head()), minCSVBufferBytes))
	in.quoted = header.newCSVReader(in.buffered)
	for range header.line {
		_, _ = in.buffered.ReadString('\n') // the head of the text has these lines
	}
	err := s.splitRows(t, in, &lineReader{lineParser: parser, source: t, take: s.Take})
	lines.noteOpenLine(&summary, s.CutLine)
	return summary, err
}

// splitRows reads the header and the rows below it, except empty ones and repeated headers. others reads the lines
// that are no rows.
func (s Splitter) splitRows(source Text, in *rowReader, others *lineReader) error {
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
		if text := in.nextOtherLine(len(header)); text != "" && in.line != s.CutLine {
			if err := others.read(in.line, text); err != nil {
				return err
			}
			continue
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
		row = trimRow(row)
		switch {
		case header == nil:
			header = slices.Clone(row)
			if err := distinctColumns(header); err != nil {
				return source.errorAt(line, "%v", err)
			}
			for i, name := range header {
				names = append(names, cmp.Or(name, fmt.Sprintf("column %d", i+1)))
			}
		case len(row) == 0 || slices.Equal(row, header):
		case cells == 1 && strings.HasPrefix(row[0], "```"):
			return source.errorAt(line, "expected a row, found a Markdown code fence; remove the lines with ```")
		case len(row) == 1 && len(header) > 1 && (hasWords(row[0]) || row[0][0] == '#'): // a spreadsheet adds commas to a note
			err = others.read(line, row[0])
		case cells < len(header) || len(row) > len(header):
			return source.errorAt(line, "expected %d columns as in the header, found %d", len(header), cells)
		default:
			rec = Record{Line: line, Fields: appendCells(rec.Fields[:0], names, row, rec.Line == 0)}
			err = s.Take(rec)
		}
		if err != nil {
			return err
		}
	}
}

// trimRow removes the spaces around the cells, and the empty cells at the end.
func trimRow(row []string) []string {
	row[0] = strings.TrimPrefix(row[0], "\ufeff")
	for i, text := range row {
		row[i] = strings.TrimSpace(text)
	}
	for len(row) > 0 && row[len(row)-1] == "" {
		row = row[:len(row)-1]
	}
	return row
}

// appendCells appends the filled cells of a row. The first row keeps the empty ones too, so that all columns are known.
func appendCells(fields []histories.Field, names, row []string, isFirst bool) []histories.Field {
	for i, name := range names {
		if i < len(row) && row[i] != "" {
			fields = append(fields, histories.Field{Name: name, Value: cell.Parse(row[i])})
		} else if isFirst {
			fields = append(fields, histories.Field{Name: name})
		}
	}
	return fields
}

// hasWords reports whether a text has letters and a space, which a remnant of a row rarely has in its first cell.
func hasWords(text string) bool {
	return strings.ContainsAny(strings.TrimSpace(text), " \t") && strings.ContainsFunc(text, unicode.IsLetter)
}

// nextOtherLine consumes and returns the next line if it is an object, or if it begins with words or as a comment, and
// is too short for a row of some columns. Otherwise it returns "".
func (r *rowReader) nextOtherLine(columns int) string {
	const maxBytes = minCSVBufferBytes
	r.limited.N = 2 * maxRowBytes
	ahead, _ := r.buffered.Peek(maxBytes)
	first, _, isWhole := bytes.Cut(ahead, []byte{'\n'})
	text := string(first)
	firstCell, _, _ := strings.Cut(text, string(r.comma))
	isShort := strings.Count(text, string(r.comma))+1 < columns
	isSentence := hasWords(firstCell) && !strings.Contains(text, string(r.comma)+`"`) && text[0] != '"'
	isProgress := isShort && testProgress.MatchString(strings.TrimSpace(text))
	isRemark := strings.HasPrefix(text, "#") || isSentence
	isText := isProgress || (isShort && isRemark)
	if !isWhole || columns == 0 || !(isText || strings.HasPrefix(text, `{"`)) {
		return ""
	}
	r.line++
	_, _ = r.buffered.Discard(len(first) + 1) // these bytes are buffered
	return text
}
