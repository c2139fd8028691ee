package split

import (
	"bytes"
	"cmp"
	"regexp"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// A Splitter finds out the format of a text, and splits the text into records. It interprets no field. It needs the
// mapping only to recognize the header of a table, the list with the records in a document, and lines of plain text.
type Splitter struct {
	Format  histories.Format
	CSV     bool
	Mapping mapping.Mapping
	// CutLine is the number of a last line that is to be left out, or 0.
	CutLine int
	// Begin is called with the syntax of the text, before the first record.
	Begin func(Syntax)
	// Take receives each record, which is valid until Take returns. It may run in another goroutine, but never
	// at the same time as the other functions.
	Take func(Record) error
}

// Syntax is how a text writes its records.
type Syntax struct {
	// Comma is the separator of a table, where an empty cell is like a missing field. It is 0 for other formats.
	Comma           rune
	IsEDN, IsLogfmt bool
	// IsForeign is set if package histories alone would not find the records.
	IsForeign bool
	// IsUntimed is set if the format has no invokes.
	IsUntimed bool
	// Note describes the format to the user. It may be empty.
	Note string
	// List names the member with the records, if the text is one object around them.
	List string
}

// Summary is what is known about a text after its last record.
type Summary struct {
	Format string
	Notes  []histories.Note
	// IsWhole is set if the text is known to be complete.
	IsWhole bool
	// OpenLine is the number of the last line if that has no line end, and may be cut off unnoticed. Otherwise it is 0.
	OpenLine int
	// Remarks has the numbers of the lines that were skipped, by a pattern without groups.
	Remarks []int
	// Members has what a document has beside its records. Of a list, only the first element is kept.
	Members []histories.Field
}

var (
	// documentStart matches the beginning of JSON or EDN, but not a prefix such as [main].
	documentStart = regexp.MustCompile(`^\s*([{(;]|#[^\s#!]|\[\s*([\[\]{(":;#]|$))`)
	// jepsenLog matches the text that Jepsen and Maelstrom write, which may have maps and pairs between its events.
	jepsenLog = regexp.MustCompile(`(?m)^[^{\n]*(:invoke|\bjepsen\.[a-z]+[ :])`)
)

// Split passes the records of a text to s.Take. The summary is valid even after an error.
func (s Splitter) Split(t Text) (summary Summary, err error) {
	patterns, err := newMatcher(s.Mapping)
	if err != nil {
		return summary, err
	}
	ahead := &readAhead{take: s.Take}
	s.Take = ahead.add
	switch {
	case len(s.Mapping.Patterns) == 0:
		summary, err = s.splitByFormat(t)
	case patterns.skipsOnly():
		summary, err = s.splitUnskipped(t, patterns)
	default:
		summary, err = s.splitByPatterns(t, patterns)
	}
	noteCutArchive(t, &summary)
	return summary, cmp.Or(ahead.finish(), err) // the receiver's error is about an earlier line
}

func (s Splitter) splitByFormat(t Text) (Summary, error) {
	s.Take = s.openMessages()
	if (s.Format == histories.Auto || s.Format == histories.Text) && !s.CSV && firstStep.Match(t.Head()) {
		return Summary{Format: histories.Text.String()}, s.splitSteps(t)
	}
	parser := s.newLineParser(t)
	if !s.CSV && (documentStart.Match(t.Head()) || isJepsenLog(t.Head())) {
		return s.splitObjects(t, parser)
	}
	head := headLines(t.Head())
	header, isTable := s.findTable(head, parser.prefixReader)
	isTable = isTable && (s.CSV || s.Format == histories.Auto)
	switch {
	case isTable && header.isPrefixed:
		return s.splitPrefixedTable(t, header, parser)
	case isTable:
		return s.splitTable(t, header, parser)
	case s.CSV:
		return Summary{}, t.errorAt(0, "expected a header with the names of the columns, such as client,op,key,value,start,end")
	}
	if style := parser.findStyle(head); style.isPrefixed || (style.hasPairs && s.Format == histories.Auto) {
		return s.splitLines(t, parser, style)
	}
	return s.splitObjects(t, parser)
}

func isJepsenLog(head []byte) bool {
	mayMatch := bytes.Contains(head, []byte(":invoke")) || bytes.Contains(head, []byte("jepsen.")) // the expression is slow
	return mayMatch && jepsenLog.Match(head)
}
