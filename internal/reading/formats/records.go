package formats

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// record is an object, a map or a row.
type record struct {
	line   int
	fields []histories.Field
}

// get returns a field, or Nil.
func (rec record) get(name string) histories.Value {
	for _, f := range rec.fields {
		if f.Name == name && name != "" {
			return f.Value
		}
	}
	return histories.Nil
}

// withEntries appends the entries of a map, or the elements of a list, with names such as Input.Key.
func withEntries(fields []histories.Field, of histories.Field) []histories.Field {
	pairs, _ := of.Value.Pairs()
	for _, p := range pairs {
		fields = append(fields, histories.Field{Name: of.Name + "." + wordOf(p.Key), Value: p.Value})
	}
	elements, _ := of.Value.Elements()
	for i, e := range elements[:min(len(elements), maxNamedElements)] {
		fields = append(fields, histories.Field{Name: of.Name + "." + strconv.Itoa(i), Value: e})
	}
	return fields
}

// nestFields puts the objects together again that the parser has opened: an empty map that is followed by
// fields such as Input.Key. It removes a prefix from all names.
func nestFields(fields []histories.Field, prefix string) (whole []histories.Field) {
	for i := 0; i < len(fields); i++ {
		f := fields[i]
		from := i + 1
		for f.Value == emptyMap && i+1 < len(fields) && strings.HasPrefix(fields[i+1].Name, f.Name+".") {
			i++
		}
		if i >= from {
			var entries []histories.Pair
			for _, entry := range nestFields(fields[from:i+1], f.Name+".") {
				entries = append(entries, histories.Pair{Key: histories.String(entry.Name), Value: entry.Value})
			}
			f.Value = histories.Map(entries...)
		}
		f.Name = strings.TrimPrefix(f.Name, prefix)
		whole = append(whole, f)
	}
	return whole
}

// maxNamedElements is how many elements of a list can be named.
const maxNamedElements = 16

// leadingCommentsLength returns the length of the comment lines at the start of a text. In EDN, # begins
// tags and sets as well.
func leadingCommentsLength(head []byte) (n int) {
	at := 0
	cannotBeEDN := true
	for line := range bytes.Lines(head) {
		at += len(line)
		switch text := bytes.TrimSpace(line); {
		case len(text) == 0:
		case text[0] != '#' && !bytes.HasPrefix(text, []byte("//")):
			// A line such as #foo may be a tag of EDN. It is a comment only if JSON follows, which a quoted key shows.
			if rest := bytes.TrimLeft(head[at-len(line):], "[{ \t\r\n"); cannotBeEDN || bytes.HasPrefix(rest, []byte{'"'}) {
				return n
			}
			return 0
		default:
			n = at
			cannotBeEDN = cannotBeEDN && (len(text) == 1 || bytes.ContainsAny(text[1:2], " \t/#!"))
		}
	}
	return 0
}

// emptyLines returns as many empty lines as a text has lines.
func emptyLines(text []byte) []byte {
	return bytes.Repeat([]byte{'\n'}, bytes.Count(text, []byte{'\n'}))
}

// blankLeadingComments replaces the leading comments of a text by empty lines.
func blankLeadingComments(text *histories.Plaintext) (*histories.Plaintext, error) {
	head := text.Head()
	n := leadingCommentsLength(head)
	if n == 0 {
		return text, nil
	}
	empty := emptyLines(head[:n])
	if _, err := io.CopyN(io.Discard, text, int64(n)); err != nil {
		return nil, err
	}
	return histories.Decompress(io.MultiReader(bytes.NewReader(empty), text))
}

// firstKeyword matches a text whose first map begins with a keyword, as in EDN.
var firstKeyword = regexp.MustCompile(`^[^{"]*\{\s*:`)

// readRecords passes the records of a source to a file.
func (r *reading) readRecords(s text, f *file) error {
	if (r.Format == histories.Auto || r.Format == histories.Text) && !r.CSV && firstStep.Match(s.Head()) {
		return r.stepLines(s, f.addRecord)
	}
	t, ok := r.findTable(s.Head())
	r.isTable = ok
	switch {
	case ok && t.line > maxTitleLines:
		r.changed = true // package histories alone would not see a table here
		return &histories.InputError{File: s.name, Line: t.line + 1, Message: fmt.Sprintf("expected at most %d lines above the header, found %d", maxTitleLines, t.line)}
	case ok:
		return r.readRows(s, t, f)
	case r.CSV:
		return &histories.InputError{File: s.name, Message: "expected a header with the columns call and return, or process and type; name others with --field, such as --field call=begin,return=done"}
	}
	o := histories.ScanOptions{ReadOptions: histories.ReadOptions{Format: r.Format, Name: s.name}, Opens: f.opensField}
	r.isEDN = r.Format == histories.EDN || firstKeyword.Match(s.Head())
	r.unwrapDocument(s, &o)
	r.changed = r.changed || o.List != ""
	head := bytes.Clone(s.Head()) // scanning overwrites it
	declared := int64(-1)         // the events that closing lines count, or -1 without such a line
	var count int64
	summary, err := histories.ScanRecords(s.Plaintext, o, func(line int, fields []histories.Field) error {
		rec := record{line, fields}
		if len(fields) == 2 && rec.get("end") == yes {
			if events := rec.get("events"); events.IsWholeNumber() {
				n, _ := strconv.ParseFloat(wordOf(events), 64) // it reads each form of a whole number
				declared = max(declared, 0) + int64(n)
				return nil
			}
		}
		count++
		return f.addRecord(rec)
	})
	if err == nil && count == 0 && summary.Format == histories.Text {
		return r.explainTextWithoutEvents(s.name, head)
	}
	r.warnings = append(r.warnings, summary.Notes...)
	r.format = summary.Format.String()
	if declared >= 0 && declared != count {
		r.warnings = append(r.warnings, histories.Note{Code: histories.CodeMiscounted, Text: fmt.Sprintf("the closing line says %d events, but there are %d; some are missing or extra", declared, count)})
	}
	r.partial = r.partial || (!summary.Whole && declared != count)
	return err
}

// explainTextWithoutEvents returns the error about a file in no known format, given its beginning.
func (r *reading) explainTextWithoutEvents(file string, head []byte) error {
	message := "expected a history, found no event (read as text); " + lexicon.HintForText(head)
	if columns := columnsOfUnknownTable(head); columns != nil && r.Format == histories.Auto {
		r.changed = true // package histories alone would not see a table here
		message = fmt.Sprintf("this is a table with the columns %s, which do not show what it records. %s", listFirstNames(columns), knownTables)
	}
	return &histories.InputError{File: file, Message: message}
}
