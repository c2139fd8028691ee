package split

import (
	"bufio"
	"bytes"
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// A lineFilter reads a text in which each line is rewritten. The lines keep their numbers.
type lineFilter struct {
	lines   *bufio.Reader
	rewrite func(number int, text string) string
	count   int
	unread  string
}

func (f *lineFilter) Read(into []byte) (n int, err error) {
	for f.unread == "" && err == nil {
		var whole string
		whole, err = f.lines.ReadString('\n')
		f.count++
		text := strings.TrimSuffix(whole, "\n")
		f.unread = f.rewrite(f.count, text) + whole[len(text):]
	}
	n = copy(into, f.unread)
	f.unread = f.unread[n:]
	if n > 0 && err == io.EOF {
		return n, nil
	}
	return n, err
}

func (t Text) rewritten(rewrite func(number int, text string) string) (_ Text, err error) {
	t.Plaintext, err = histories.Decompress(&lineFilter{lines: bufio.NewReader(t.Plaintext), rewrite: rewrite})
	return t, err
}

// splitUnskipped empties the lines that a pattern matches, and splits the others by their own format.
func (s Splitter) splitUnskipped(t Text, patterns *matcher) (Summary, error) {
	parser := s.newLineParser(t)
	var skipped []int
	t, err := t.rewritten(func(number int, text string) string {
		l := parser.divide(text)
		if l.isBlank() || patterns.match(&l, parser.sentenceOf(&l).text).pattern == nil {
			return text
		}
		skipped = append(skipped, number)
		return ""
	})
	if err != nil {
		return Summary{}, err
	}
	if len(bytes.TrimSpace(t.Head())) == 0 && len(skipped) > 0 {
		return Summary{}, t.errorAt(0, "the lines are all skipped by a --pattern without named groups; name its parts as in (?P<key>\\S+)")
	}
	summary, err := s.splitByFormat(t)
	summary.Remarks = append(summary.Remarks, skipped...)
	return summary, err
}

// splitPrefixedTable takes the prefix off each line of a table, and adds its fields to the row.
func (s Splitter) splitPrefixedTable(t Text, header table, parser *lineParser) (Summary, error) {
	prefixes := map[int][]histories.Field{} // of the lines that are not yet passed on
	t, err := t.rewritten(func(number int, text string) string {
		l := parser.divide(text)
		if l.isTestProgress() {
			return ""
		}
		text = logprefix.WithoutColours(text)
		start, parts := startOfRow(text, parser.cut(text))
		prefixes[number] = parser.appendParts(nil, parts)
		return text[start:]
	})
	if err != nil {
		return Summary{}, err
	}
	take := s.Take
	var fields []histories.Field
	s.Take = func(rec Record) error {
		fields = parser.withPrefix(fields, rec.Fields, prefixes[rec.Line])
		delete(prefixes, rec.Line)
		return take(Record{Line: rec.Line, Fields: fields})
	}
	return s.splitTable(t, header, parser)
}

// startOfRow returns the offset of the row in a line, and the parts before it. A time before a tab is the first cell.
func startOfRow(text string, prefix logprefix.Prefix) (int, []logprefix.Part) {
	if strings.Contains(text[prefix.CollectorEnd:prefix.End], "\t") {
		return prefix.CollectorEnd, prefix.CollectorParts()
	}
	return prefix.End, prefix.Parts
}
