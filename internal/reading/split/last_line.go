package split

import (
	"bytes"
	"fmt"
	"io"

	"github.com/stalemate-io/stalemate/histories"
)

// A program that is killed may leave half a line. JSON shows that by its syntax, but a row of a table or a line of
// logfmt may look complete. So the only sign is that the line has no end, which some editors leave out too.

// A lineCounter counts the lines that are read through it.
type lineCounter struct {
	io.Reader
	complete int
	isInLine bool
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
	text := fmt.Sprintf("line %d has no line end, so it may be cut off; if it is, remove it", summary.OpenLine)
	if cutLine > 0 {
		text = fmt.Sprintf("line %d has no line end and cannot be read, so it is left out as cut off", cutLine)
	}
	summary.Notes = append(summary.Notes, histories.Note{Code: histories.CodeCutOff, Text: text})
}
