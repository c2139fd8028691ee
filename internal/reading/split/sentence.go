package split

import (
	"errors"
	"regexp"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

var (
	pairInSentence = regexp.MustCompile(`([\pL_@][\w.@-]*)=("(?:\\.|[^"\\])*"|\{[^{}]*\}|[^\s,;)\]"]*)`)
	// aroundPairs matches the brackets and commas that are left when pairs have become spaces.
	aroundPairs = regexp.MustCompile(`\( [ ,;]*\)|\[ [ ,;]*\]|\{ [ ,;]*\}|  [,;]|[,;] +$`)
	// wordInSentence matches a list of numbers, a date with its time, or a text between spaces, quotes, brackets, bars
	// and commas. The punctuation at its end is left out.
	wordInSentence = regexp.MustCompile(`\[[\d\s,]*\]|\d{4}-\d\d-\d\d \d\d:[\d:.]*\d|[^\s"'()\[\]{}<>,;|]*[\pL\pN][^\s"'()\[\]{}<>,;|:.!?]*`)
	errEnoughLines = errors.New("enough lines")
)

// Sentences returns the sentences of a text's first lines, so that patterns can be suggested for them. It returns nil
// if most lines are rows, or objects or pairs without a message.
func Sentences(t Text) (all []string) {
	const maxLines = 20_000
	var s Splitter
	parser := s.newLineParser(t)
	if _, isTable := s.findTable(headLines(t.Head()), parser.prefixReader); isTable {
		return nil
	}
	count := 0
	_ = s.eachLine(t, t.Plaintext, maxRowBytes, func(_ int, text string) error { // the real reading reports errors
		l := parser.divide(text)
		if l.isBlank() || l.isTestProgress() {
			return nil
		}
		said := parser.sentenceOf(&l).text
		isFromLogger := l.prefix.End > l.prefix.CollectorEnd
		if strings.ContainsFunc(said, unicode.IsLetter) && (isFromLogger || !isPieceOfJSON(said)) {
			all = append(all, said)
		}
		if count++; count == maxLines {
			return errEnoughLines
		}
		return nil
	})
	if 2*len(all) < count {
		return nil
	}
	return all
}

// WithoutPairs returns a sentence without pairs such as ttl=10s, and with single spaces between its words. Patterns are
// tried on this form too, so they need not mention the pairs.
func WithoutPairs(sentence string) string {
	bare, _ := withoutPairs(sentence)
	return bare
}

// findPairs returns the offsets of each pair, its name and its value.
func findPairs(text string) [][]int {
	if !strings.Contains(text, "=") {
		return nil
	}
	return pairInSentence.FindAllStringSubmatchIndex(text, maxColumns)
}

// blank replaces some spans of a text by spaces.
func blank(text string, spans [][]int) string {
	remaining := []byte(text)
	for _, span := range spans {
		for i := span[0]; i < span[1]; i++ {
			remaining[i] = ' '
		}
	}
	return string(remaining)
}

// withoutPairs is like WithoutPairs, and also returns the former offset of each byte, and of the end.
func withoutPairs(sentence string) (_ string, offsets []int) {
	text := sentence
	if pairs := findPairs(sentence); pairs != nil {
		text = blank(sentence, pairs)
		text = blank(text, aroundPairs.FindAllStringIndex(text, -1))
	}
	kept := make([]byte, 0, len(text))
	offsets = make([]int, 0, len(text)+1)
	end := 0 // of the latest byte that was kept
	for i, c := range []byte(text) {
		if c == ' ' || c == '\t' {
			continue
		}
		if 0 < end && end < i {
			kept = append(kept, ' ')
			offsets = append(offsets, end)
		}
		kept = append(kept, c)
		offsets = append(offsets, i)
		end = i + 1
	}
	return string(kept), append(offsets, end)
}

// FindWords returns the start and the end of each word in a sentence.
func FindWords(sentence string) [][]int { return wordInSentence.FindAllStringIndex(sentence, -1) }

// FixedWords returns the words of a text that have no digits, without the punctuation between them.
func FixedWords(text string) string {
	var words []string
	for _, span := range FindWords(text) {
		if word := text[span[0]:span[1]]; !IsVariable(word) {
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

// IsVariable reports whether a word has a digit or is a list, and so differs from line to line.
func IsVariable(word string) bool { return logprefix.HasDigit(word) || word[0] == '[' }
