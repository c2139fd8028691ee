// Package shorten makes labels for texts that are too long to be shown in full, so that different texts still look different.
//
// Long values and names tend to begin alike. If both of these were cut at the end, a report would say that a node went
// back from a text to the same text:
//
//	{"controller_epoch":3,"leader":1,"version":1,"leader_epoch":4,"isr":[1,2,3]}
//	{"controller_epoch":3,"leader":1,"version":1,"leader_epoch":4,"isr":[1]}
//
// So a label keeps the beginning of its text, and the places where the text differs from the others.
package shorten

import (
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Ellipsis stands for each part that a label leaves out.
const Ellipsis = "…"

// Labels has the labels of a set of texts. It is safe for concurrent use.
type Labels struct {
	width int
	// texts is sorted, and labels has the label of each.
	texts, labels []string
}

// Among returns labels of at most width characters for texts that a reader must tell apart. A text that fits is its own
// label, and different texts get different labels. Texts for which that fails within the width are numbered: a…a#1, a…a#2.
// The labels do not depend on the order of the texts.
func Among(texts []string, width int) *Labels {
	l := &Labels{width: max(width, 1), texts: slices.Compact(slices.Sorted(slices.Values(texts)))}
	l.labels = make([]string, len(l.texts))
	if len(l.texts) > 0 {
		l.labelRange(0, len(l.texts), nil)
		l.numberCollisions()
	}
	return l
}

// Text cuts the end off a text that need not be told from another, such as a title, so that it has at most width characters.
func Text(text string, width int) string { return shortenAround(text, nil, max(width, 1)) }

// ToBytes cuts the end off a text, so that it has at most maxBytes, including the Ellipsis. It splits no character.
func ToBytes(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes-len(Ellipsis)], "") + Ellipsis
}

// Of returns the label of a text. If the text is not in the set, the label shows where it differs from the most similar
// one that is.
func (l *Labels) Of(text string) string {
	n, found := slices.BinarySearch(l.texts, text)
	if found {
		return l.labels[n]
	}
	difference := 0
	for _, neighbour := range l.texts[max(n-1, 0):min(n+1, len(l.texts))] {
		difference = max(difference, firstDifference(text, neighbour))
	}
	return shortenAround(text, []int{difference}, l.width)
}

// labelRange labels texts[from:to]. It splits them where they first differ, as a trie does. differences has the byte
// offsets of the splits that have led to this range.
func (l *Labels) labelRange(from, to int, differences []int) {
	if to-from == 1 {
		l.labels[from] = shortenAround(l.texts[from], differences, l.width)
		return
	}
	split := commonPrefix(l.texts[from], l.texts[to-1])
	differences = append(differences, firstDifference(l.texts[from], l.texts[to-1]))
	for from < to {
		size := 1
		if first := l.texts[from]; len(first) > split {
			size = sort.Search(to-from, func(i int) bool { return l.texts[from+i][split] != first[split] })
		}
		l.labelRange(from, from+size, differences)
		from += size
	}
}

func commonPrefix(a, b string) int {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// firstDifference returns the offset of the first character that two texts do not share.
func firstDifference(a, b string) int {
	n := commonPrefix(a, b)
	for n > 0 && n < len(b) && !utf8.RuneStart(b[n]) {
		n--
	}
	return n
}

// numberCollisions makes equal labels differ. They occur if the differences do not fit, or if texts repeat themselves,
// as 100 and 101 zeros do.
func (l *Labels) numberCollisions() {
	uses := make(map[string]int, len(l.labels))
	for _, shown := range l.labels {
		uses[shown]++
	}
	lastNumber := map[string]int{}
	for n, shown := range l.labels {
		if uses[shown] == 1 || shown == l.texts[n] {
			continue
		}
		for uses[l.labels[n]] > 0 {
			lastNumber[shown]++
			suffix := "#" + strconv.Itoa(lastNumber[shown])
			l.labels[n] = Text(shown, l.width-len(suffix)) + suffix
		}
		uses[l.labels[n]] = 1
	}
}

// maxDifferences limits the work for a text that differs from others in thousands of places, as a growing list does.
const maxDifferences = 12

// shortenAround shortens a text around some byte offsets, which are in ascending order.
func shortenAround(text string, differences []int, width int) string {
	if hidden := secrets.Hide(text); hidden != text { // a part of a password could not be recognized later
		text = hidden
		differences = nil
	}
	return strings.ToValidUTF8(excerpt(text, differences, width), "\uFFFD")
}

func excerpt(text string, differences []int, width int) string {
	if offsetAfter(text, 0, width) == len(text) {
		return text
	}
	end := offsetAfter(text, 0, width-1)
	if len(differences) == 0 || differences[len(differences)-1] < end {
		return text[:end] + Ellipsis
	}
	// The last differences set a text apart from the most similar ones, so the earlier ones are given up first.
	differences = differences[max(0, len(differences)-maxDifferences):]
	const minContext = 3
	for len(differences) > 1 && !fitsWidth(text, differences, minContext, width) {
		differences = differences[1:]
	}
	context := sort.Search(2*width, func(n int) bool { return !fitsWidth(text, differences, n+1, width) })
	if !fitsWidth(text, differences, context, width) {
		return text[:end] + Ellipsis
	}
	return joinSpans(text, withWholeWords(text, spansAround(text, differences, context)))
}

// span is a part of a text that a label keeps, in bytes. It may shrink, but must contain needFrom to needTo.
type span struct{ from, needFrom, needTo, to int }

// spansAround returns the beginning of a text and its differences. What precedes a difference says most about it, such
// as the name of a field, so that gets the whole context. The beginning and what follows a difference get half of it.
func spansAround(text string, differences []int, context int) []span {
	spans := []span{{to: offsetAfter(text, 0, (context+1)/2)}}
	for _, at := range differences {
		next := span{from: offsetBefore(text, at, context), needFrom: at, needTo: offsetAfter(text, at, 1), to: offsetAfter(text, at, 1+(context+1)/2)}
		if offsetAfter(text, next.to, 1) == len(text) { // an ellipsis would save nothing
			next.to = len(text)
		}
		last := &spans[len(spans)-1]
		if next.from > offsetAfter(text, last.to, 1) {
			spans = append(spans, next)
			continue
		}
		last.needTo = max(last.needTo, next.needTo)
		last.to = max(last.to, next.to)
	}
	return spans
}

func fitsWidth(text string, differences []int, context, width int) bool {
	return utf8.RuneCountInString(joinSpans(text, spansAround(text, differences, context))) <= width
}

func joinSpans(text string, spans []span) string {
	parts := xslices.ConvertAll(spans, func(s span) string { return text[s.from:s.to] })
	if spans[len(spans)-1].to < len(text) {
		parts = append(parts, "")
	}
	return strings.Join(parts, Ellipsis)
}

// withWholeWords drops a few characters at the edge of a span, if they are only the remains of a word or a number.
func withWholeWords(text string, spans []span) []span {
	const maxDropped = 3
	isSeparator := func(r rune) bool { return !isWordCharacter(r) }
	for i := range spans {
		s := &spans[i]
		if n := strings.IndexFunc(text[s.from:s.needFrom], isSeparator); n >= 0 && n <= maxDropped && isWithinWord(text, s.from) {
			s.from += n
		}
		after := text[s.needTo:s.to]
		if kept := strings.TrimRightFunc(after, isWordCharacter); kept != "" && len(after)-len(kept) <= maxDropped && isWithinWord(text, s.to) {
			s.to = s.needTo + len(kept)
		}
	}
	return spans
}

func isWordCharacter(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_' }

func isWithinWord(text string, at int) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:at])
	after, _ := utf8.DecodeRuneInString(text[at:])
	return isWordCharacter(before) && isWordCharacter(after)
}

// offsetAfter returns the offset that is some characters after another, or the end of the text.
func offsetAfter(text string, at, characters int) int {
	for ; characters > 0 && at < len(text); characters-- {
		_, size := utf8.DecodeRuneInString(text[at:])
		at += size
	}
	return at
}

// offsetBefore returns the offset that is some characters before another, or 0.
func offsetBefore(text string, at, characters int) int {
	for ; characters > 0 && at > 0; characters-- {
		_, size := utf8.DecodeLastRuneInString(text[:at])
		at -= size
	}
	return at
}
