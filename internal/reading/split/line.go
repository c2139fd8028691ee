package split

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// A line has three parts, each of which may be empty: a prefix, some words, and an object or pairs.
//
//	[pod/app-0/main] 2026-03-02T10:00:00Z INFO request done {"op":"get","key":"a"}
//	2026/03/02 10:00:00 INFO request done op=get key=a
type line struct {
	text   string
	prefix logprefix.Prefix
	// fieldsStart is the offset of the object or of the first pair, and otherwise the length of the text.
	fieldsStart int
	hasObject   bool
}

func (l *line) body() string      { return l.text[l.prefix.End:] }
func (l *line) words() string     { return l.text[l.prefix.End:l.fieldsStart] }
func (l *line) fieldText() string { return l.text[l.fieldsStart:] }

// A lineParser takes the lines of one text apart.
type lineParser struct {
	prefixReader
	objects *histories.ObjectParser
	pairs   pairParser
	// buffer is reused for the text of each object.
	buffer []byte
}

func (s Splitter) newLineParser(t Text) *lineParser {
	return &lineParser{prefixReader: s.newPrefixReader(t), objects: histories.NewObjectParser()}
}

// divide finds the parts of a line.
func (p *lineParser) divide(text string) line {
	const noBreakSpace = "\u00a0" // in text that was copied from a web page
	l := line{text: strings.TrimSpace(logprefix.WithoutColours(text))}
	l.prefix = p.cut(l.text)
	if l.fieldsStart, l.hasObject = startOfObject(l.text, l.prefix); l.hasObject {
		return l
	}
	if strings.Contains(l.text, noBreakSpace) {
		return p.divide(strings.ReplaceAll(l.text, noBreakSpace, " "))
	}
	l.fieldsStart = startOfPairs(l.text, l.prefix.End)
	return l
}

// startOfObject returns the offset of the object that a line has after its prefix and its message.
func startOfObject(text string, prefix logprefix.Prefix) (start int, found bool) {
	words, object, found := strings.Cut(text[prefix.End:], "{")
	mayBeRow := !prefix.Has(logprefix.Level) && strings.ContainsAny(words, `,;`)
	isMessage := !mayBeRow && !strings.ContainsAny(words, `="[`)
	isObject := words == "" || (isMessage && strings.HasPrefix(strings.TrimLeft(object, " "), `"`))
	return prefix.End + len(words), found && isObject
}

// startOfPairs returns the offset of the first word with an equals sign after from, or else the length of the line.
func startOfPairs(text string, from int) int {
	if message, err := strconv.QuotedPrefix(text[from:]); err == nil { // as klog writes it
		from += len(message)
	}
	if strings.HasPrefix(text[from:], "[") { // as in "[KafkaServer id=1] started"
		from += strings.IndexByte(text[from:], ']') + 1
	}
	equals := strings.IndexByte(text[from:], '=')
	if equals < 0 {
		return len(text)
	}
	return from + strings.LastIndexAny(text[from:from+equals], " \t") + 1
}

// parseFields returns the fields of a line's object or pairs. They are valid until the next call.
func (p *lineParser) parseFields(l *line) ([]histories.Field, error) {
	if !l.hasObject {
		return p.pairs.parse(l.fieldText())
	}
	if strings.HasPrefix(l.fieldText(), "{:") {
		object, err := histories.ParseEDN(l.fieldText())
		entries, _ := object.Pairs()
		var fields []histories.Field
		for _, entry := range entries {
			fields = append(fields, histories.Field{Name: cell.Word(entry.Key), Value: entry.Value})
		}
		return fields, err
	}
	p.buffer = append(p.buffer[:0], l.fieldText()...)
	fields, err := p.objects.Parse(p.buffer)
	if err != nil && l.words() != "" {
		return p.parseObjectBeforeText(l.fieldText())
	}
	return fields, err
}

// parseObjectBeforeText is for a logger that adds more after a message and its object. That becomes the field rest.
func (p *lineParser) parseObjectBeforeText(text string) ([]histories.Field, error) {
	object := json.RawMessage(text)
	_ = json.NewDecoder(strings.NewReader(text)).Decode(&object) // if it is damaged, our parser says where
	fields, err := p.objects.Parse(object)
	return appendText(fields, "rest", strings.TrimSpace(text[len(object):])), err
}

// A sentence is what a line says in words: the message before an object, the message in an object or in pairs, or else
// all that follows the prefix. It is empty if the line has only fields.
type sentence struct {
	text string
	// others has the remaining fields of the object or the pairs, until the next line is parsed.
	others []histories.Field
}

// sentenceOf returns the sentence of a line.
func (p *lineParser) sentenceOf(l *line) sentence {
	words := strings.TrimSpace(l.words())
	if !l.hasObject && words != "" {
		return sentence{text: l.body()}
	}
	fields, err := p.parseFields(l)
	if err != nil || (!l.hasObject && p.pairs.hasLooseWords) {
		return sentence{text: l.body()}
	}
	for i, f := range fields {
		if words == "" && lexicon.IsMessageField(f.Name) {
			return sentence{text: cell.Word(f.Value), others: append(fields[:i], fields[i+1:]...)}
		}
	}
	return sentence{text: words, others: fields}
}

// testProgress matches what go test prints around the lines of a test.
var testProgress = regexp.MustCompile(`^(=== (RUN|PAUSE|CONT|NAME|ATTR) |--- (PASS|FAIL|SKIP): |(PASS|FAIL|exit status \d+)$|(ok|FAIL) *\t\S+\t(\S+s|\(cached\)))`)

// isTestProgress reports whether go test itself has printed a line.
func (l *line) isTestProgress() bool {
	text := l.text[l.prefix.CollectorEnd:]
	return text != "" && strings.Contains("=-PFoe", text[:1]) && testProgress.MatchString(text)
}

// isBlank reports whether a line has nothing but a collector's prefix.
func (l *line) isBlank() bool { return l.prefix.CollectorEnd == len(l.text) }

func (l *line) isComment() bool { return strings.HasPrefix(l.text[l.prefix.CollectorEnd:], "#") }

// eachLine calls use for each line of a text, except for the one that is cut off.
func (s Splitter) eachLine(t Text, text io.Reader, maxBytes int, use func(number int, text string) error) error {
	lines := bufio.NewScanner(text)
	lines.Buffer(make([]byte, max(len(t.Head()), bytes.MinRead)), maxBytes)
	number := 0
	for lines.Scan() {
		number++
		if number == s.CutLine {
			continue
		}
		if err := use(number, lines.Text()); err != nil {
			return err
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return t.errorAt(number+1, "expected a line of at most %d MB, found a longer one", maxBytes>>20)
	case err == nil && t.IsCut():
		return t.errorAt(number, "expected the rest of the compressed file, which is cut off")
	default:
		return err
	}
}
