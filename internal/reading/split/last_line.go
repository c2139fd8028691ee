package split

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A program that is killed may leave half a line. JSON shows that by its syntax, but a row of a table or a line of
// logfmt may look complete. Such a line has no end, but some editors leave that out too. So it counts as cut off only
// if it also cannot be read, or lacks its last fields.

// A lineCounter counts the lines that are read through it.
type lineCounter struct {
	io.Reader
	complete int
	isInLine bool
	// shortLine is the number of the latest line whose record seemed to lack its last fields, or 0.
	shortLine int
}

// watchRecords returns a function that passes records on to take, and sets shortLine. A record is short if it ends
// in a field, or a part of a field's name, that earlier records have but never end in. Such a record can still be
// read. Without its end time, for example, a stale read would count as one that never returned.
func (c *lineCounter) watchRecords(take func(Record) error) func(Record) error {
	var longest []histories.Field
	lastNames := map[string]bool{}
	previousName := "" // saves most lookups
	return func(rec Record) error {
		name := ""
		if len(rec.Fields) > 0 {
			name = rec.Fields[len(rec.Fields)-1].Name
		}
		if name == vocab.Unmatched && !hasWords(cell.Word(rec.Get(name))) {
			c.shortLine = rec.Line
		}
		if name != previousName && !lastNames[name] {
			lastNames[name] = true
			if slices.ContainsFunc(longest, func(f histories.Field) bool { return strings.HasPrefix(f.Name, name) }) {
				c.shortLine = rec.Line
			}
		}
		previousName = name
		if len(rec.Fields) > len(longest) {
			longest = slices.Clone(rec.Fields)
		}
		return take(rec)
	}
}

func (c *lineCounter) Read(into []byte) (int, error) {
	n, err := c.Reader.Read(into)
	c.complete += bytes.Count(into[:n], []byte{'\n'})
	if end := bytes.TrimRight(into[:n], " \t"); len(end) > 0 {
		c.isInLine = end[len(end)-1] != '\n' && end[len(end)-1] != '\r'
	}
	return n, err
}

// noteOpenLine adds to a summary that the text ends within a line, if it does. cutLine is the line that was left out, or 0.
func (c *lineCounter) noteOpenLine(summary *Summary, cutLine int) {
	if n, _ := c.Read(make([]byte, 1)); n > 0 || !c.isInLine { // after an error, more may follow
		return
	}
	summary.OpenLine = c.complete + 1
	note := histories.Note{Code: histories.CodeCutOff, Text: fmt.Sprintf("line %d has no line end, so it may be cut off; if it is, remove it", summary.OpenLine)}
	switch {
	case c.shortLine == summary.OpenLine:
		note = histories.Note{Code: histories.CodeTruncated, Text: fmt.Sprintf("line %d has no line end and lacks its last fields, so it is cut off", summary.OpenLine)}
	case cutLine > 0:
		note = histories.Note{Code: histories.CodeTruncated, Text: fmt.Sprintf("line %d has no line end and cannot be read, so it is left out as cut off", cutLine)}
	}
	summary.Notes = append(summary.Notes, note)
}

// noteCutArchive adds to a summary that the compressed file ends early, unless the summary says so already. A parser
// that reads through a filter, such as the one for a collector's prefixes, sees only an ordinary end.
func noteCutArchive(t Text, summary *Summary) {
	isTruncated := func(n histories.Note) bool { return n.Code == histories.CodeTruncated }
	if t.IsCut() && !slices.ContainsFunc(summary.Notes, isTruncated) {
		summary.IsWhole = false
		summary.Notes = append(summary.Notes, histories.Note{Code: histories.CodeTruncated, Text: "the compressed file is cut off; everything before the cut was read"})
	}
}
