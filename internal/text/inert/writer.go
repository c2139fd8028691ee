package inert

import (
	"io"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// A Writer escapes all text that is written to it, however that is split into calls. It holds back
// only an incomplete character, so a prompt appears at once. Colours do not travel within the text,
// where they could be imitated: only Paint and Raw write escape sequences.
//
// It is safe for concurrent use.
type Writer struct {
	mu sync.Mutex
	to io.Writer
	// begun is set if the line has more than spaces and one colon, and colon if it has that colon.
	begun, colon bool
	last         [len("##vso")]byte // the end of the text, with ? for what is not ASCII
	partial      string
}

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{to: w} }

// Unwrap returns the writer below w, or w if it is no Writer. It is for asking whether that is a terminal.
func Unwrap(w io.Writer) io.Writer {
	if e, ok := w.(*Writer); ok {
		return e.to
	}
	return w
}

func (w *Writer) Write(text []byte) (int, error) { return w.WriteString(string(text)) }

// WriteString is like Write.
func (w *Writer) WriteString(text string) (int, error) { return w.Paint("", text) }

// WriteByte is like Write.
func (w *Writer) WriteByte(c byte) error {
	_, err := w.Write([]byte{c})
	return err
}

// Paint writes text in an ANSI colour, such as "31", or without one if that is empty.
func (w *Writer) Paint(color, text string) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := w.escapeText(text)
	if color != "" && out != "" {
		out = "\x1b[" + color + "m" + out + "\x1b[0m"
	}
	if _, err := io.WriteString(w.to, out); err != nil {
		return 0, err
	}
	return len(text), nil
}

func (w *Writer) escapeText(text string) string {
	var out strings.Builder
	out.Grow(len(text))
	for text, w.partial = secrets.Hide(w.partial+text), ""; text != ""; {
		if !utf8.FullRuneInString(text) {
			w.partial = text
			break
		}
		r, size := utf8.DecodeRuneInString(text)
		switch text = text[size:]; {
		case r == '\r' && strings.HasPrefix(text, "\n"):
			continue
		case r == '\n':
			w.begun = false
			w.colon = false
		case r == '\t':
			r = ' '
			out.WriteString("   ")
		case isHarmful(r):
			r = '?'
			w.begun = true
		case r == '[' && (string(w.last[:]) == "##vso" || string(w.last[3:]) == "##"):
			out.WriteByte('\\')
			w.begun = true
		case w.begun:
		case r != ':':
			w.begun = w.colon || !unicode.IsSpace(r)
		case w.colon || strings.HasPrefix(text, ":"):
			out.WriteByte('\\')
			w.begun = true
		default:
			w.colon = true
		}
		out.WriteRune(r)
		copy(w.last[:], w.last[1:])
		w.last[len(w.last)-1] = '?'
		if r < utf8.RuneSelf {
			w.last[len(w.last)-1] = byte(r)
		}
	}
	return out.String()
}

// Raw returns a way around w, if that is a Writer. It is for formats that have their own escaping,
// for text that has passed a Writer already, and for moving the cursor.
func Raw(w io.Writer) io.Writer {
	if e, ok := w.(*Writer); ok {
		return rawWriter{e}
	}
	return w
}

type rawWriter struct{ w *Writer }

func (r rawWriter) Write(text []byte) (int, error) {
	r.w.mu.Lock()
	defer r.w.mu.Unlock()
	r.w.begun, r.w.colon = false, false // what follows may begin a line
	return r.w.to.Write(text)
}
