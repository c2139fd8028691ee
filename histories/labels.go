package histories

import (
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/shorten"
)

// Display formats the value for people, so that it cannot be taken for another value. It is like String, but a string
// keeps its quotes if it reads as another type, such as "7", "true" or "null", or if some of it would be invisible.
// A symbol begins with an apostrophe, as in Lisp.
func (v Value) Display() string {
	switch {
	case v.kind == StringKind && needsQuotes(v.text):
		return strconv.Quote(v.text)
	case v.kind == SymbolKind:
		return "'" + v.text
	}
	return v.String()
}

func needsQuotes(text string) bool {
	switch text {
	case "", "nil", "null", "true", "false":
		return true
	}
	if text[0] == '"' || text[0] == '\'' || text != visiblePart(text) {
		return true
	}
	if !strings.Contains(`0123456789-:[{#\`, text[:1]) { // no other type begins like this
		return false
	}
	other, err := ParseEDN(text)
	return err == nil && other.kind != SymbolKind && other.EDN() == text
}

// visiblePart returns what remains of a text in a report that wraps its lines.
func visiblePart(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
}

// labelWidth is the maximum length of a label: 60 characters and an ellipsis.
const labelWidth = 61

// Label returns how the texts of a verdict show a value. That is its Display, which is shortened around the places where
// it differs from the other values of the history if it is long. For many calls use a Fork, which compares the values only once.
func (h *History) Label(v Value) string {
	text := v.Display()
	if len(text) <= labelWidth {
		return text
	}
	return h.labelCache().values().Of(text)
}

// KeyLabel is like Label for a key, and returns what a verdict has in its fields named key. Programs read those fields,
// so a key has quotes only if another key would look the same without them.
func (h *History) KeyLabel(key Value) string {
	text := key.Display()
	if text == key.String() && len(text) <= labelWidth {
		return text
	}
	keys := h.labelCache().keys()
	return keys.labels.Of(keys.textOf(key))
}

// labelCache compares the values or the keys of a history when a label first needs that. Most checks never do.
type labelCache struct {
	values func() *shorten.Labels
	keys   func() *keyLabels
}

func newLabelCache(h *History) *labelCache {
	return &labelCache{values: sync.OnceValue(h.labelValues), keys: sync.OnceValue(h.labelKeys)}
}

func (h *History) labelCache() *labelCache {
	if h.labels == nil {
		return newLabelCache(h)
	}
	return h.labels
}

func (h *History) labelValues() *shorten.Labels {
	var texts []string
	for _, v := range h.Data.values {
		if text := v.Display(); len(text) > labelWidth || strings.Contains(text, shorten.Ellipsis) {
			texts = append(texts, text)
		}
	}
	return shorten.Among(texts, labelWidth)
}

type keyLabels struct {
	// lookalikes counts the keys with each visible text.
	lookalikes map[string]int
	labels     *shorten.Labels
}

func (h *History) labelKeys() *keyLabels {
	all := map[Value]bool{}
	for _, key := range h.Keys {
		all[key] = true
	}
	for _, key := range h.Data.StepKeys() {
		all[h.Data.Unpack(key)] = true
	}
	k := &keyLabels{lookalikes: map[string]int{}}
	for key := range all {
		k.lookalikes[visiblePart(key.String())]++
	}
	var texts []string
	for key := range all {
		texts = append(texts, k.textOf(key))
	}
	for _, term := range h.Terms() { // a shard has leaders, but no operations of its own
		texts = append(texts, k.textOf(term.Key))
	}
	k.labels = shorten.Among(texts, labelWidth)
	return k
}

func (k *keyLabels) textOf(key Value) string {
	if text := key.String(); text != "" && k.lookalikes[visiblePart(text)] < 2 {
		return text
	}
	return key.Display()
}
