package split

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// firstKeyword matches a text whose first map begins with a keyword, as in EDN.
var firstKeyword = regexp.MustCompile(`^[^{"]*\{\s*:`)

// splitObjects is Split for the formats that package histories can parse: JSON, EDN and Jepsen's text.
func (s Splitter) splitObjects(t Text, parser *lineParser) (summary Summary, err error) {
	head := bytes.Clone(t.Head()) // scanning overwrites it
	closings := &closingFilter{take: s.Take}
	o := histories.ScanOptions{ReadOptions: histories.ReadOptions{Format: s.Format, Name: t.Name}, List: s.findList(head)}
	o.Opens = func(string) bool { return true }
	o.Member = summary.addMember
	if s.Mapping.IsRoleGiven("list") {
		o.IsList = func(name string) bool { return s.Mapping.MayHaveRole(vocab.List, name) }
	}
	mayBeJSONL := s.Format == histories.Auto || s.Format == histories.JSONL
	if mayBeJSONL && o.List == "" && isForeignJSONL(head) {
		o.Format = histories.JSONL
		plain := &lineReader{lineParser: parser, source: t, take: closings.add}
		o.Text = func(number int, text []byte) (bool, error) {
			if !isPlainText(string(text)) {
				return false, nil
			}
			return true, plain.read(number, string(text))
		}
	}
	s.Begin(Syntax{IsEDN: s.Format == histories.EDN || firstKeyword.Match(head), IsForeign: o.List != "" || o.Text != nil, List: o.List})
	scanned, err := histories.ScanRecords(t.Plaintext, o, func(line int, fields []histories.Field) error {
		return closings.add(Record{Line: line, Fields: fields})
	})
	if err == nil && closings.count == 0 && scanned.Format == histories.Text {
		return summary, t.errorAt(0, "expected a history, found no event (read as text); %s", lexicon.HintForText(head))
	}
	summary.Format = scanned.Format.String()
	summary.Notes = scanned.Notes
	summary.IsWhole = scanned.Whole
	closings.addTo(&summary)
	return summary, err
}

// isPlainText reports whether a line between objects has words, and is no remnant of a damaged object.
func isPlainText(text string) bool {
	return strings.ContainsFunc(text, unicode.IsLetter) && !isPieceOfJSON(text) && !strings.HasPrefix(text, "```")
}

func isPieceOfJSON(text string) bool {
	before, _, _ := strings.Cut(text, "{")
	return before == "" || strings.Contains(before, `":`) || strings.HasSuffix(before, "}") || strings.Trim(before, "[, ") == ""
}

// isForeignJSONL reports whether a text begins with an object on one line that is no event of our own format, or
// with any such object after some plain text.
func isForeignJSONL(head []byte) bool {
	followsText := false
	for text := range bytes.Lines(head) {
		text = bytes.TrimSpace(text)
		if len(text) == 0 {
			continue
		}
		if isPlainText(string(text)) && !documentStart.Match(text) {
			followsText = true
			continue
		}
		var object map[string]json.RawMessage
		isObject := json.Unmarshal(text, &object) == nil && len(object) > 0
		isOwnEvent := object["process"] != nil && object["type"] != nil
		return isObject && (followsText || !isOwnEvent)
	}
	return false
}

// findList returns the name of the list with the records, if a text begins like {"operations": [{ or like
// {"log": {"entries": [{. Otherwise it returns "".
func (s Splitter) findList(head []byte) string {
	d := json.NewDecoder(bytes.NewReader(head))
	if first, _ := d.Token(); first != json.Delim('{') {
		return ""
	}
	list := s.findListWithin(d, "")
	// The first of many records may have a list in its result.
	whole := json.NewDecoder(bytes.NewReader(head))
	if strings.Contains(list, ".") && whole.Decode(new(json.RawMessage)) == nil && whole.More() {
		return ""
	}
	return list
}

// findListWithin reads the rest of an object up to the list. The names of its members get a prefix.
func (s Splitter) findListWithin(d *json.Decoder, prefix string) (list string) {
	for list == "" && d.More() {
		token, _ := d.Token()
		name, _ := token.(string)
		value, err := d.Token()
		isOwnEvent := prefix == "" && (name == "type" || name == "process")
		switch {
		case err != nil || isOwnEvent:
			return ""
		case value == json.Delim('{'):
			list = s.findListWithin(d, prefix+name+".")
		case value != json.Delim('['):
		case s.Mapping.MayHaveRole(vocab.List, prefix+name):
			return prefix + name
		default:
			for d.More() && d.Decode(new(json.RawMessage)) == nil {
			}
			_, _ = d.Token() // the closing bracket; an error comes again with the next token
		}
	}
	_, _ = d.Token() // the closing brace
	return list
}

func (s *Summary) addMember(f histories.Field) {
	if cell.IsListOfObjects(f.Value) {
		elements, _ := f.Value.Elements()
		f.Value = histories.List(elements[0])
	}
	if len(s.Members) < maxColumns {
		s.Members = append(s.Members, f)
	}
}

// A closingFilter passes on all records but the closing lines of our own format.
type closingFilter struct {
	take  func(Record) error
	count int
	// closing is for all closing lines together.
	closing *histories.Closing
}

func (c *closingFilter) add(rec Record) error {
	next, isClosing := closingOf(rec)
	if !isClosing {
		c.count++
		return c.take(rec)
	}
	c.closing = cmp.Or(c.closing, &histories.Closing{})
	c.closing.Events += next.Events
	c.closing.Incomplete = cmp.Or(c.closing.Incomplete, next.Incomplete)
	return nil
}

// addTo says in a summary whether the closing lines count all records.
func (c *closingFilter) addTo(summary *Summary) {
	if c.closing != nil {
		doubts := c.closing.Doubts(c.count)
		summary.IsWhole = len(doubts) == 0
		summary.Notes = append(summary.Notes, doubts...)
	}
}

// closingOf returns what a record says if it is the closing line of our own format. The fields of a prefix may follow.
func closingOf(rec Record) (c histories.Closing, isClosing bool) {
	const maxFields = 3
	own := Record{Fields: rec.Fields[:min(len(rec.Fields), maxFields)]}
	if own.Get("end") != cell.Yes || !own.Get("events").IsWholeNumber() || slices.ContainsFunc(rec.Fields, isOfRequest) {
		return c, false
	}
	c.Incomplete = histories.IncompleteReason(own.Get(histories.IncompleteField))
	n, _ := strconv.ParseFloat(cell.Word(own.Get("events")), 64) // it reads each form of a whole number
	c.Events = int(n)
	return c, true
}

// isOfRequest reports whether a field belongs neither to a closing line nor to a prefix.
func isOfRequest(f histories.Field) bool {
	others := "end events " + histories.IncompleteField + " time collector_time level pod container host unit thread source msg"
	return !slices.Contains(strings.Fields(others), f.Name)
}
