package histories

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// InputError is a fault in a history: its position, what was expected there and what was
// found.
type InputError struct {
	File string // as it was given; empty if the source has no name
	// Line and Column count from 1, columns in bytes; 0 if unknown.
	Line, Column int
	Message      string
	// Code is set if another way to read the history may help.
	Code Code
}

// The codes of an InputError.
const (
	CodeNotKeyed    Code = "not-keyed"    // a value is not [key value]
	CodeJoined      Code = "joined"       // the text seems to consist of several histories
	CodeTimeUnit    Code = "time-unit"    // a time is not in nanoseconds
	CodeMissingPart Code = "missing-part" // a line lacks a key or a time that the others have
	CodeDoubtful    Code = "doubtful"     // the answer depends on how the history is read
)

const afterClosing = "expected nothing after the closing line, found more"

// codeOf returns the code of an error about a history, if it has one.
func codeOf(err error) Code {
	switch e := err.(type) {
	case *InputError:
		return e.Code
	case *syntaxError:
		return e.code
	}
	return ""
}

// Error returns file:line:column: message, like compilers.
func (e *InputError) Error() string {
	var b strings.Builder
	if e.File != "" {
		b.WriteString(e.File + ":")
	}
	if e.Line > 0 {
		if e.File == "" {
			b.WriteString("line ")
		}
		fmt.Fprintf(&b, "%d:", e.Line)
		if e.Column > 0 {
			fmt.Fprintf(&b, "%d:", e.Column)
		}
	}
	if b.Len() > 0 {
		b.WriteByte(' ')
	}
	b.WriteString(e.Message)
	return b.String()
}

// syntaxError is a fault at an offset of a buffer; it is converted to an InputError where
// the buffer's position in the file is known.
type syntaxError struct {
	pos     int
	message string
	code    Code
	// cut is set if the text ended too early, so that more text might have made it valid.
	cut bool
}

func (e *syntaxError) Error() string { return e.message }

// quoteShort quotes what was found, shortened to fit in a message.
func quoteShort(s string) string {
	const maxBytes = 40 + len(shorten.Ellipsis)
	return fmt.Sprintf("%q", shorten.ToBytes(s, maxBytes))
}

// shown formats a value that was found: text in quotes, anything else as EDN.
func shown(v Value) string {
	if s, ok := v.AsString(); ok {
		return quoteShort(s)
	}
	return quoteShort(v.EDN())
}
