package split

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/sentences"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// A sentenceLine is a line of plain text. Its sentence follows the prefix, or is the message of an object or of pairs.
type sentenceLine struct {
	text     string
	prefix   logprefix.Prefix
	sentence string
	// isInField is set if the sentence is the value of a field. others then has the remaining fields.
	isInField bool
	others    []histories.Field
}

func (r prefixReader) findSentence(text []byte) sentenceLine {
	const noBreakSpace = "\u00a0" // in text that was copied from a web page
	line := sentenceLine{text: strings.ReplaceAll(logprefix.WithoutColours(string(text)), noBreakSpace, " ")}
	line.prefix = r.cut(line.text)
	line.sentence = line.text[line.prefix.End:]
	if !strings.Contains(line.sentence, "msg") && !strings.Contains(line.sentence, "message") {
		return line
	}
	fields := parseStructured(line.sentence)
	if at := slices.IndexFunc(fields, func(f histories.Field) bool { return lexicon.IsMessageField(f.Name) }); at >= 0 {
		line.sentence = cell.Word(fields[at].Value)
		line.isInField = true
		line.others = slices.Delete(fields, at, at+1)
	}
	return line
}

// parseStructured returns the fields of a text that is an object or only pairs, and otherwise nil.
func parseStructured(text string) (fields []histories.Field) {
	text = strings.TrimSpace(text)
	if onlyPairs.MatchString(text) {
		fields, _ = parseLogfmt([]byte(text), nil)
		return fields
	}
	var object histories.Value
	if !strings.HasPrefix(text, "{") || object.UnmarshalJSON([]byte(text)) != nil {
		return nil
	}
	pairs, _ := object.Pairs()
	for _, p := range pairs {
		fields = append(fields, histories.Field{Name: cell.Word(p.Key), Value: p.Value})
	}
	return fields
}

// Sentences returns the sentences of a text's first lines, so that patterns can be suggested for them. It returns
// none if most lines are objects, pairs or rows without a message.
func Sentences(t Text) (all []sentences.Line) {
	const maxLines = 20_000
	prefixes := Splitter{}.newPrefixReader(t)
	records := 0
	_ = Splitter{}.eachLine(t, t.Plaintext, func(_ int, text []byte) error { // the real reading reports errors
		if len(all)+records == maxLines {
			return errEnoughLines
		}
		line := prefixes.findSentence(text)
		if !line.isInField && (parseStructured(line.sentence) != nil || rowOfTable.MatchString(line.sentence)) {
			records++
			return nil
		}
		fields := FieldNames([]Record{{Fields: prefixes.appendParts(line.others, line.prefix.Parts)}})
		all = append(all, sentences.Line{Text: line.sentence, Fields: fields, IsException: exceptionLine.Match(text)})
		return nil
	})
	if records > len(all) {
		return nil
	}
	return all
}

var (
	errEnoughLines = errors.New("enough lines")
	exceptionLine  = regexp.MustCompile(`^(?:Caused by: )?[\w.$]+(?:Exception|Error): +\S`)
)
