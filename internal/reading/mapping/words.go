package mapping

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// statedMeaning returns the meaning that the mapping gives a word, or 0. A mapping may name a word as it is
// printed, which is without its secrets.
func (m *Mapping) statedMeaning(key string) vocab.Meaning {
	if len(m.Words) > 0 && m.Words[key] == "" {
		key = secrets.Hide(key)
	}
	return vocab.Meanings[m.Words[key]]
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

// EventMeaning is MeaningOf for the type of an event. There a word such as done need not mean success.
func (m *Mapping) EventMeaning(v histories.Value) vocab.Meaning {
	usual := m.MeaningOf(v)
	if (usual == vocab.Happened || usual == vocab.Absent) && m.Words[cell.Word(v)] == "" && !vocab.IsCalled(cell.Word(v), "ok", "success") {
		return 0
	}
	return usual
}

// AnyWord stands for all values of a field that are neither empty nor a sign of success, in a scoped word.
const AnyWord = "*"

// ScopedWord returns the key of Mapping.Words for a value in one field of one function.
func ScopedWord(function, field, word string) string { return function + ":" + field + ":" + word }

// ScopedMeaning returns what the mapping says about a value in one field, or 0.
func (m *Mapping) ScopedMeaning(function, field string, v histories.Value) vocab.Meaning {
	words := []string{cell.Word(v)}
	if cell.IsSet(v) && !cell.LooksLikeSuccess(v) {
		words = append(words, AnyWord)
	}
	for _, w := range words {
		if stated := cmp.Or(m.statedMeaning(ScopedWord(function, field, w)), m.statedMeaning(field+":"+w)); stated >= vocab.Happened {
			return stated
		}
	}
	return 0
}

// HasWordsFor reports whether the mapping has words for the values of one field.
func (m *Mapping) HasWordsFor(field string) bool {
	prefix := field + ":"
	for w := range m.Words {
		_, afterFunction, _ := strings.Cut(w, ":")
		if strings.HasPrefix(w, prefix) || strings.HasPrefix(afterFunction, prefix) {
			return true
		}
	}
	return false
}
