package mapping

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// statedMeaning returns the meaning that the mapping gives a word, or 0. A mapping may name a word as it is
// printed, which is without its secrets.
func (m *Mapping) statedMeaning(key string) vocab.Meaning {
	if len(m.Words) > 0 && m.Words[key] == "" {
		key = secrets.Hide(key)
	}
	stated := vocab.Meanings[m.Words[key]]
	if stated != 0 && m.Consulted != nil {
		m.Consulted[key] = true
	}
	return stated
}

// WithoutSecrets returns the words of a mapping as they are printed and saved. A word may be the whole text of an error.
func WithoutSecrets(words map[string]string) map[string]string {
	hidden := map[string]string{}
	for _, word := range slices.Sorted(maps.Keys(words)) {
		hidden[secrets.Hide(word)] = words[word]
	}
	return hidden
}

// MeaningOf returns what a value says.
func (m *Mapping) MeaningOf(v histories.Value) vocab.Meaning {
	if _, isName := v.Name(); !isName && len(m.Words) == 0 {
		return 0
	}
	return cmp.Or(m.statedMeaning(cell.Word(v)), vocab.UsualWords[vocab.Fold(cell.Word(v))])
}

// EventMeaning is meaning for the type of an event. There a word such as done need not mean success.
func (m *Mapping) EventMeaning(v histories.Value) vocab.Meaning {
	usual := m.MeaningOf(v)
	if (usual == vocab.Happened || usual == vocab.Absent) && m.Words[cell.Word(v)] == "" && !vocab.IsCalled(cell.Word(v), "ok", "success") {
		return 0
	}
	return usual
}

// AnyWord stands for all values of a field that are not empty, in a scoped word.
const AnyWord = "*"

// ScopedWord returns the key of Mapping.Words for a value in one field of one function.
func ScopedWord(function, field, word string) string { return function + ":" + field + ":" + word }

// ScopedMeaning returns what the mapping says about a value in one field, or 0.
func (m *Mapping) ScopedMeaning(function, field string, v histories.Value) vocab.Meaning {
	words := []string{cell.Word(v)}
	if cell.IsSet(v) {
		words = append(words, AnyWord)
	}
	for _, w := range words {
		if stated := cmp.Or(m.statedMeaning(ScopedWord(function, field, w)), m.statedMeaning(field+":"+w)); stated >= vocab.Happened {
			return stated
		}
	}
	return 0
}

// HasScopedWords reports whether the mapping may have words for single fields.
func (m *Mapping) HasScopedWords() bool {
	for w := range m.Words {
		if strings.Contains(w, ":") {
			return true
		}
	}
	return false
}

// HasWordsFor reports whether the mapping has words for the values of one field.
func (m *Mapping) HasWordsFor(field string) bool { return m.HasWordsAt(field + ":") }

// HasWordsAt reports whether the field of some scoped word begins with a text.
func (m *Mapping) HasWordsAt(prefix string) bool {
	for w := range m.Words {
		_, afterFunction, isScoped := strings.Cut(w, ":")
		if isScoped && (strings.HasPrefix(w, prefix) || (strings.HasPrefix(afterFunction, prefix) && strings.Contains(afterFunction, ":"))) {
			return true
		}
	}
	return false
}

// ModelFunction returns the name that the models have for a function.
func (m *Mapping) ModelFunction(v histories.Value) string {
	name := cell.Word(v)
	if asked, ok := m.Functions[name]; ok {
		return vocab.SynonymOf(asked)
	}
	if m.KnowsVerbs && vocab.Fold(name) == "create" { // of a znode or a row
		return "write"
	}
	if known := functions.Named(vocab.SynonymOf(vocab.Fold(name))); known.Known() {
		return known.Name()
	}
	verb, _, isPhrase := strings.Cut(name, " ")
	if first := vocab.SynonymOf(vocab.Fold(verb)); isPhrase && (first == "transfer" || vocab.SignOf(first) != 0) { // as in "transfer committed"
		return first
	}
	if m.KnowsVerbs {
		return cmp.Or(vocab.RegisterFunction(name), name)
	}
	return name
}

// RegisterFunctionOf is like vocab.RegisterFunction, after the mapping has renamed the word.
func (m Mapping) RegisterFunctionOf(v histories.Value) string {
	name, _ := v.Name()
	return vocab.RegisterFunction(cmp.Or(m.Functions[cell.Word(v)], name))
}
