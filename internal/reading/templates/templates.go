// Package templates groups the sentences of a log by their fixed words, and suggests patterns for each group.
//
// Words with digits or in quotes are variable. So is a word in which two groups differ, unless it may say what happened:
//
//	alice got the lock in 3ms
//	bob got the lock in 12ms
//	bob lost the lock in 4ms
//
// The first two lines form one group, and the third forms another.
package templates

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A Template describes a group of sentences.
type Template struct {
	// First is the index of its first sentence.
	First, Count int
	// Words are its fixed words. With Pattern and with Use, they are the word for the function of its lines.
	Words string
	// Skip is a pattern without groups, which leaves the lines out.
	Skip string
	// Pattern has a group called split.Placeholder for each variable part, which the user must rename.
	Pattern string
	// Use is a pattern that works as it is. It calls the variable parts part1, part2 and so on.
	Use string
	// Variables has some values of each variable part.
	Variables [][]string
}

const (
	// maxWords is how many words of a sentence are compared.
	maxWords = 40
	// maxValues is how many values of a variable part are kept.
	maxValues = 20
)

// A word is a fixed word or a variable part.
type word struct {
	// before is the punctuation and space that precedes it.
	before     string
	values     []string
	isVariable bool
}

type group struct {
	first, count int
	// example is the first sentence, without its pairs.
	example string
	words   []word
	// end is the punctuation after the last word.
	end string
	// isCut is set if the sentences have more than maxWords words.
	isCut bool
}

// Group returns the templates of some sentences, in the order of their first sentences.
func Group(sentences []string) (all []Template) {
	var groups []*group
	for i, sentence := range sentences {
		groups = append(groups, newGroup(i, split.WithoutPairs(sentence)))
	}
	const noPosition = -1
	isTelling := cell.Memoized(maySayWhatHappened)
	groups = mergeAt(groups, noPosition, isTelling)
	for position := range 2 * maxWords { // a merge may allow another at an earlier position
		groups = mergeAt(groups, position%maxWords, isTelling)
	}
	markValuesOfOtherGroups(groups)
	groups = mergeAt(groups, noPosition, isTelling)
	for _, g := range groups {
		all = append(all, g.template(groups))
	}
	return all
}

// markValuesOfOtherGroups makes a word variable if it is a value of a variable part elsewhere. A rare kind of line may
// have only one key or one client.
func markValuesOfOtherGroups(groups []*group) {
	isValue := map[string]bool{}
	for _, g := range groups {
		for _, w := range g.words {
			for _, value := range w.values {
				isValue[value] = isValue[value] || w.isVariable
			}
		}
	}
	for _, g := range groups {
		for i, w := range g.words {
			if isValue[w.values[0]] && g.countFixed() > 1 {
				g.words[i].isVariable = true
			}
		}
	}
}

func newGroup(index int, sentence string) *group {
	spans := split.FindWords(sentence)
	g := &group{first: index, count: 1, example: sentence, isCut: len(spans) > maxWords}
	end := 0
	for _, span := range spans[:min(len(spans), maxWords)] {
		text := sentence[span[0]:span[1]]
		g.words = append(g.words, word{before: sentence[end:span[0]], values: []string{text}, isVariable: split.IsVariable(text) || isQuoted(sentence, span)})
		end = span[1]
	}
	if !g.isCut {
		g.end = sentence[end:]
	}
	return g
}

// isQuoted reports whether a word stands alone in quotes, as names and values do.
func isQuoted(sentence string, span []int) bool {
	before, after := sentence[:span[0]], sentence[span[1]:]
	return slices.ContainsFunc([]string{`"`, `'`}, func(mark string) bool {
		return strings.HasSuffix(before, mark) && strings.HasPrefix(after, mark)
	})
}

// maySayWhatHappened reports whether a word may be a function, an outcome or a negation.
func maySayWhatHappened(text string) bool {
	folded := vocab.Fold(text)
	meaning := vocab.UsualWords[folded]
	if meaning == vocab.Absent { // it stands in the place of a value
		return false
	}
	marker, _ := vocab.MarkerOf(text)
	isFunction := marker != "" || vocab.IsFunctionWord(text)
	return isFunction || meaning != 0 || lexicon.MayBeFailure(text) || folded == "not" || folded == "no"
}

// mergeAt merges the groups that differ at most in the word at a position.
func mergeAt(groups []*group, position int, isTelling func(string) bool) (merged []*group) {
	byKey := map[string]*group{}
	for _, g := range groups {
		if position >= len(g.words) {
			merged = append(merged, g)
			continue
		}
		key := g.key(position, isTelling)
		if earlier := byKey[key]; earlier != nil {
			earlier.absorb(g)
			continue
		}
		byKey[key] = g
		merged = append(merged, g)
	}
	return merged
}

// key returns the punctuation and the fixed words of a group. It leaves out the word at a position, unless that may say
// what happened, or is the only fixed word.
func (g *group) key(position int, isTelling func(string) bool) string {
	var key strings.Builder
	for i, w := range g.words {
		key.WriteString(w.before + "\x00")
		mayVary := i == position && !isTelling(w.values[0]) && g.countFixed() > 1
		if !w.isVariable && !mayVary {
			key.WriteString(w.values[0])
		}
	}
	return key.String() + "\x00" + g.end
}

func (g *group) countFixed() (count int) {
	for _, w := range g.words {
		if !w.isVariable {
			count++
		}
	}
	return count
}

// absorb adds the sentences of a later group with the same key.
func (g *group) absorb(later *group) {
	g.count += later.count
	g.isCut = g.isCut || later.isCut
	for i := range g.words {
		w := &g.words[i]
		for _, value := range later.words[i].values {
			if len(w.values) < maxValues && !slices.Contains(w.values, value) {
				w.values = append(w.values, value)
			}
		}
		w.isVariable = w.isVariable || len(w.values) > 1
	}
}
