package reports

import (
	"io"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// TextOptions controls how a verdict looks on a terminal.
type TextOptions struct {
	named *verdicts.Verdict // whose names for keys the anomalies use, if it is set
	inGo  bool              // as in Judged

	// Color turns colours on; leave it off if the output is not a terminal or NO_COLOR is
	// set.
	Color bool
	// Width is the maximum length of a line; zero means 80 columns.
	Width int
	// Verbose shows every anomaly of the verdict. Otherwise the worst of each kind is
	// shown if a promise was broken, and a single one if none was.
	Verbose bool
	// Brief makes Text fit one screen. It shows one proof, and of the tables only that of the read
	// paths. It leaves out no warning.
	Brief bool
}

const defaultWidth = 80

// printer builds a text of lines that are not longer than its width. Values and names come from
// histories that anyone may have written, so it escapes all that is written to it.
type printer struct {
	*inert.Writer
	TextOptions
	text strings.Builder
}

func newPrinter(o TextOptions) *printer {
	if o.Width <= 0 {
		o.Width = defaultWidth
	}
	p := &printer{TextOptions: o}
	p.Writer = inert.NewWriter(&p.text)
	return p
}

func (p *printer) String() string { return p.text.String() }

// flush writes the text, with its colours.
func (p *printer) flush(w io.Writer) error {
	_, err := io.WriteString(inert.Raw(w), p.String())
	return err
}

// The colours of a terminal.
const (
	bold   = "1"
	red    = "31"
	green  = "32"
	yellow = "33"
)

// paint writes text, in a colour if the options ask for it.
func (p *printer) paint(color, text string) {
	if !p.Color {
		color = ""
	}
	p.Paint(color, text)
}

// clean keeps a name or a value within one line.
func clean(s string) string { return inert.Text(s) }

// wrap writes each text after a prefix, breaking lines between words; all lines after
// a text's first are indented.
func (p *printer) wrap(prefix string, indent int, texts ...string) {
	for _, text := range texts {
		p.wrapAfter(prefix, strings.Repeat(" ", indent), text)
	}
}

// wrapAfter is like wrap, but all lines after the first begin with the prefix
// further.
func (p *printer) wrapAfter(prefix, further, text string) {
	p.WriteString(prefix)
	column := displaywidth.String(prefix)
	words := strings.Fields(secrets.Hide(text)) // a secret could not be recognized without the word before it
	for n, word := range words {
		word = clean(word) // which may make it longer
		size, unit := displaywidth.String(word), 0
		if n+1 < len(words) && isUnitOfTime(words[n+1]) { // it stays with its number
			unit = 1 + len(words[n+1])
		}
		if n > 0 && column+1+size+unit > p.Width {
			p.WriteString("\n" + further)
			column = displaywidth.String(further)
		} else if n > 0 {
			p.WriteByte(' ')
			column++
		}
		p.WriteString(word)
		column += size
	}
	p.WriteByte('\n')
}

// isUnitOfTime reports whether a word is "s" or "ms", perhaps with punctuation after it.
func isUnitOfTime(word string) bool {
	word = strings.TrimRight(word, ".,;:")
	return word == "s" || word == "ms"
}

// title writes an empty line, and then a line in a colour.
func (p *printer) title(color, text string) {
	p.WriteByte('\n')
	p.paint(color, text)
	p.WriteByte('\n')
}

// fullReport names what shows all that a brief text leaves out.
func (o TextOptions) fullReport() string {
	if o.inGo {
		return "report.html"
	}
	return "--verbose"
}

// limit chooses how many rows or findings are shown.
func (o TextOptions) limit(usually, ifVerbose int) int {
	if o.Verbose {
		return ifVerbose
	}
	return usually
}
