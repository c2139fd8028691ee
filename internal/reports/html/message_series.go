package html

import (
	"fmt"
	"math/bits"
	"strings"
	"time"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// Most messages are heartbeats and their like. This file folds them into series, without knowing the protocol.

// messageSeries are messages with the same route and a similar content, in the order in which they were sent.
type messageSeries []*messagelog.Message

// messageRoute is where a message went, and what became of it.
type messageRoute struct {
	from, to          string
	fate              messagelog.Fate
	heldBy, droppedBy messagelog.Cause
	isCopy            bool
}

// comparedWords has how many words from their beginnings similar messages share, from fine to coarse.
var comparedWords = []int{12, 10, 8, 7, 6, 5, 4, 3, 2, 1}

// foldMessages returns the finest series of which there are few enough to read. A series ends at a longer gap.
func foldMessages(messages []*messagelog.Message, gap time.Duration) (all []messageSeries) {
	const minSeries, seriesPerLink = 24, 4
	links := map[[2]string]bool{}
	for _, m := range messages {
		links[[2]string{m.From, m.To}] = true
	}
	patterns := patternsOf(messages)
	fold := func(words int) []messageSeries { return seriesByWords(messages, patterns, words, gap) }
	wanted := max(minSeries, seriesPerLink*len(links), 2*len(fold(0)))
	for _, words := range comparedWords {
		all = fold(words)
		if len(all) <= wanted {
			break
		}
	}
	return all
}

func seriesByWords(messages []*messagelog.Message, patterns [][]*wordPattern, words int, gap time.Duration) (all []messageSeries) {
	type likeness struct {
		messageRoute
		pattern *wordPattern
	}
	latest := map[likeness]int{}
	for i, m := range messages {
		like := likeness{messageRoute{m.From, m.To, m.Fate, m.HeldBy, m.DroppedBy, m.CopyOf != 0}, patterns[i][min(words, len(patterns[i])-1)]}
		n, found := latest[like]
		if !found || m.Sent-all[n].last().Sent > gap {
			n = len(all)
			latest[like] = n
			all = append(all, nil)
		}
		all[n] = append(all[n], m)
	}
	return all
}

func (s messageSeries) last() *messagelog.Message { return s[len(s)-1] }

// wordPattern stands for some words at the beginning of messages. It is a node of a tree.
type wordPattern struct {
	next map[string]*wordPattern
	// numbers has the first few words with digits that followed.
	numbers map[string]bool
}

func (p *wordPattern) childFor(word string) *wordPattern {
	if p.next == nil {
		p.next = map[string]*wordPattern{}
	}
	if p.next[word] == nil {
		p.next[word] = new(wordPattern)
	}
	return p.next[word]
}

// maxSteadyValues is how many values a number may have, and still tell messages apart. A term has few, and an index many.
const maxSteadyValues = 5

// patternsOf returns for each message its patterns of no word, of one word, and so on.
func patternsOf(messages []*messagelog.Message) [][]*wordPattern {
	const anyNumber = "#"
	withoutNumbers := new(wordPattern)
	// steadyWords returns the words of a message, with anyNumber where many values have been seen so far.
	steadyWords := func(m *messagelog.Message) []string {
		words := wordsOfMessage(m)
		p := withoutNumbers
		for i, word := range words {
			if !strings.ContainsFunc(word, unicode.IsDigit) {
				p = p.childFor(word)
				continue
			}
			if p.numbers == nil {
				p.numbers = map[string]bool{}
			}
			if len(p.numbers) > maxSteadyValues {
				words[i] = anyNumber
			} else {
				p.numbers[word] = true
			}
			p = p.childFor(anyNumber)
		}
		return words
	}
	for _, m := range messages { // so that all values have been seen
		steadyWords(m)
	}
	root := new(wordPattern)
	patterns := make([][]*wordPattern, len(messages))
	for i, m := range messages {
		patterns[i] = []*wordPattern{root}
		for n, word := range steadyWords(m) {
			patterns[i] = append(patterns[i], patterns[i][n].childFor(word))
		}
	}
	return patterns
}

// wordsOfMessage returns the first words of a message. A binary message has no words, so its port,
// its rough size and its exact size stand in for them.
func wordsOfMessage(m *messagelog.Message) []string {
	if m.Text == "" {
		return []string{m.Service(), strings.Repeat("|", bits.Len(uint(m.Size))), fmt.Sprint(m.Size)}
	}
	words := strings.FieldsFunc(m.Text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return words[:min(len(words), comparedWords[0])]
}
