package split

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"regexp"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A Splitter finds out the format of a text, and splits the text into records. It interprets no field. It needs the
// mapping only to recognize the header of a table, the list with the records in a document, and lines of plain text.
type Splitter struct {
	Format  histories.Format
	CSV     bool
	Mapping mapping.Mapping
	// CutLine is the number of a last line that is to be left out, or 0.
	CutLine int
	// Opens reports whether the entries of an object may be passed on as fields; see histories.ScanOptions.
	Opens func(field string) bool
	// Begin is called with the syntax of the text, before the first record.
	Begin func(Syntax)
	// Take receives each record, which is valid until Take returns. It may run in another goroutine, but never
	// at the same time as the other functions.
	Take func(Record) error

	// collectedStyle is set if a collector's lines are logfmt. With the prefix, even two pairs are a record.
	collectedStyle logfmtStyle
}

// Syntax is how a text writes its records.
type Syntax struct {
	// Comma is the separator of a table, where an empty cell is like a missing field. It is 0 for other formats.
	Comma           rune
	IsEDN, IsLogfmt bool
	// IsForeign is set if package histories alone would not find the records.
	IsForeign bool
	// IsCollected is set if a collector has put a prefix before each line.
	IsCollected bool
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
	// Remarks has the numbers of the lines that were skipped, because they are plain text and no requests.
	Remarks []int
	// Members has what a document has beside its records. Of a list, only the first element is kept.
	Members []histories.Field
}

// firstKeyword matches a text whose first map begins with a keyword, as in EDN.
var firstKeyword = regexp.MustCompile(`^[^{"]*\{\s*:`)

// Split passes the records of a text to s.Take. The summary is valid even after an error.
func (s Splitter) Split(t Text) (Summary, error) {
	ahead := &readAhead{take: s.Take, opens: s.Opens}
	s.Take = ahead.add
	s.Opens = ahead.opensField
	split := s.splitPrefixed
	if len(s.Mapping.Patterns) > 0 {
		split = s.splitByPatterns
	}
	summary, err := split(t)
	noteCutArchive(t, &summary)
	return summary, cmp.Or(ahead.finish(), err) // the receiver's error is about an earlier line
}

func (s Splitter) splitByFormat(t Text) (Summary, error) {
	if (s.Format == histories.Auto || s.Format == histories.Text) && !s.CSV && firstStep.Match(t.Head()) {
		return Summary{Format: histories.Text.String()}, s.splitSteps(t)
	}
	header, isTable := s.findTable(t.Head())
	style := notLogfmt
	if !isTable {
		style = cmp.Or(styleOfLogfmt(t.Head()), s.collectedStyle)
	}
	lines := &lineCounter{Reader: t.Plaintext}
	switch {
	case isTable && header.line > maxTitleLines:
		s.Begin(Syntax{IsForeign: true})
		return Summary{}, t.errorAt(header.line+1, "expected at most %d lines above the header, found %d", maxTitleLines, header.line)
	case isTable:
		summary := Summary{Format: "csv"}
		s.Take = lines.watchRecords(s.Take)
		err := s.splitRows(t, lines, header, &summary)
		lines.noteOpenLine(&summary, s.CutLine)
		return summary, err
	case s.Format == histories.Auto && !s.CSV && style != notLogfmt:
		s.Take = lines.watchRecords(s.Take)
		summary, err := s.splitLogfmt(t, lines, style)
		lines.noteOpenLine(&summary, s.CutLine)
		return summary, err
	case s.CSV:
		return Summary{}, t.errorAt(0, "expected a header with the columns call and return, or process and type; name others with --field, such as --field call=begin,return=done")
	}
	return s.splitObjects(t)
}

// splitObjects is Split for the formats that package histories can parse: JSON, EDN and Jepsen's text.
func (s Splitter) splitObjects(t Text) (summary Summary, err error) {
	o := histories.ScanOptions{ReadOptions: histories.ReadOptions{Format: s.Format, Name: t.Name}, Opens: s.Opens}
	var source io.Reader = t.Plaintext
	filter := &remarkFilter{source: t.Plaintext}
	isProgramOutput := (s.Format == histories.Auto || s.Format == histories.JSONL) && isForeignJSONL(t.Head())
	if isProgramOutput {
		source = bufio.NewReaderSize(filter, 1<<16) // so that the filter always has room for whole lines
	}
	s.unwrapDocument(t.Head(), &o, &summary)
	s.Begin(Syntax{IsEDN: s.Format == histories.EDN || firstKeyword.Match(t.Head()), IsForeign: o.List != "", List: o.List})
	head := bytes.Clone(t.Head())  // scanning overwrites it
	var closing *histories.Closing // for all closing lines together
	var count int
	scanned, err := histories.ScanRecords(source, o, func(line int, fields []histories.Field) error {
		rec := Record{Line: line, Fields: fields}
		if next, isClosing := closingOf(rec); isClosing {
			closing = cmp.Or(closing, &histories.Closing{})
			closing.Events += next.Events
			closing.Incomplete = cmp.Or(closing.Incomplete, next.Incomplete)
			return nil
		}
		count++
		return s.Take(rec)
	})
	if err == nil && count == 0 && scanned.Format == histories.Text {
		return summary, s.explainTextWithoutEvents(t, head)
	}
	summary.Format = scanned.Format.String()
	summary.Remarks = filter.blanked
	summary.Notes = scanned.Notes
	summary.IsWhole = scanned.Whole
	if closing != nil {
		doubts := closing.Doubts(count)
		summary.IsWhole = len(doubts) == 0
		summary.Notes = append(summary.Notes, doubts...)
	}
	return summary, err
}

// closingOf returns what a record says if it is the closing line of our own format.
func closingOf(rec Record) (c histories.Closing, isClosing bool) {
	const minFields, maxFields = 2, 3
	if len(rec.Fields) > maxFields || rec.Get("end") != cell.Yes {
		return c, false
	}
	c.Incomplete = histories.IncompleteReason(rec.Get(histories.IncompleteField))
	hasOtherField := len(rec.Fields) > minFields && c.Incomplete == ""
	events := rec.Get("events")
	if hasOtherField || !events.IsWholeNumber() {
		return c, false
	}
	n, _ := strconv.ParseFloat(cell.Word(events), 64) // it reads each form of a whole number
	c.Events = int(n)
	return c, true
}

// unwrapDocument makes a scan read the lists of records, if a text begins like {"operations": [{. The scan then adds
// the other members to the summary.
func (s Splitter) unwrapDocument(head []byte, o *histories.ScanOptions, summary *Summary) {
	isList := func(name string) bool { return s.Mapping.BestNameForRole("list", []string{name}) != "" }
	d := json.NewDecoder(bytes.NewReader(head))
	if first, _ := d.Token(); first != json.Delim('{') {
		return
	}
	for d.More() && o.List == "" {
		token, _ := d.Token()
		name, _ := token.(string)
		if isList(name) {
			if next, _ := d.Token(); next != json.Delim('[') {
				return
			}
			o.List = name
		} else if name == "type" || name == "process" || d.Decode(new(json.RawMessage)) != nil {
			return
		}
	}
	if s.Mapping.IsRoleGiven("list") {
		o.IsList = isList
	}
	o.Member = func(f histories.Field) {
		if cell.IsListOfObjects(f.Value) {
			elements, _ := f.Value.Elements()
			f.Value = histories.List(elements[0])
		}
		if len(summary.Members) < maxColumns {
			summary.Members = append(summary.Members, f)
		}
	}
}

// explainTextWithoutEvents returns the error about a file in no known format, given its beginning.
func (s Splitter) explainTextWithoutEvents(t Text, head []byte) error {
	if columns := columnsOfUnknownTable(head); columns != nil && s.Format == histories.Auto {
		s.Begin(Syntax{IsForeign: true})
		return t.errorAt(0, "this is a table with the columns %s, which do not show what it records. %s", vocab.ListFirstNames(columns), knownTables)
	}
	return t.errorAt(0, "expected a history, found no event (read as text); %s", lexicon.HintForText(head))
}
