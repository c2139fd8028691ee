package histories

import (
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// This file formats values and keys for reports. A proof is useless if two different values look the
// same in it, such as the number 7 and the string "7", or two long strings that are cut off before
// they differ. A label is a short text for a value that tells it from the history's other values.

// Display formats the value for people, so that it cannot be taken for another value. It is like
// String, but a string keeps its quotes if it reads as another type, such as "7", "true" or "null",
// or if some of it would be invisible. A symbol begins with an apostrophe, as in Lisp.
func (v Value) Display() string {
	switch {
	case v.kind == StringKind && needsQuotes(v.text):
		return strconv.Quote(v.text)
	case v.kind == SymbolKind:
		return "'" + v.text
	}
	return v.String()
}

// needsQuotes reports whether a string without quotes could be taken for another value.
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
	// Other types are shown in EDN, Jepsen's notation. Symbols have their apostrophe.
	other, err := ParseEDN(text)
	return err == nil && other.kind != SymbolKind && other.EDN() == text
}

// visiblePart returns a text as a reader sees it in a report that wraps its lines. Each run of spaces
// and unprintable characters becomes one space, or nothing at the ends.
func visiblePart(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
}

// labelWidth is the maximum length of a label: 60 characters and an ellipsis.
const labelWidth = 61

// Label returns the text that stands for a value in a verdict. That is normally the value's Display.
// A long one is shortened, keeping the parts in which it differs from the history's other values.
// That needs a pass over all values. For many calls, use a copy from History.Fork, which caches it.
func (h *History) Label(v Value) string {
	text := v.Display()
	if len(text) <= labelWidth {
		return text
	}
	return h.labelCache().values().Of(text)
}

// KeyLabel is like Label for a key. Its result also goes into the verdict's fields named "key", which
// programs read. So a key has quotes only if it is empty, or if another key would look the same
// without them.
func (h *History) KeyLabel(key Value) string {
	text := key.Display()
	if text == key.String() && len(text) <= labelWidth {
		return text
	}
	keys := h.labelCache().keys()
	return keys.labels.Of(keys.textOf(key))
}

// labelCache computes the labels of all values, or of all keys, on first use. Most checks have no
// long or ambiguous values, and never need them.
type labelCache struct {
	values func() *shorten.Labels
	keys   func() *keyLabels
}

func newLabelCache(h *History) *labelCache {
	return &labelCache{values: sync.OnceValue(h.labelValues), keys: sync.OnceValue(h.labelKeys)}
}

// labelCache returns the cache of a forked history, or else a new one for a single use.
func (h *History) labelCache() *labelCache {
	if h.labels == nil {
		return newLabelCache(h)
	}
	return h.labels
}

// labelValues computes distinct labels for the long values. It includes short values that contain an
// ellipsis, because a shortened value could look like one of them.
func (h *History) labelValues() *shorten.Labels {
	var texts []string
	for _, v := range h.Data.values {
		if text := v.Display(); len(text) > labelWidth || strings.Contains(text, shorten.Ellipsis) {
			texts = append(texts, text)
		}
	}
	return shorten.Among(texts, labelWidth)
}

// keyLabels has the labels of a history's keys.
type keyLabels struct {
	// lookalikes counts the keys with each visible text.
	lookalikes map[string]int
	labels     *shorten.Labels
}

// labelKeys computes distinct labels for the keys of operations, transactions and leaders' terms.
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

// textOf returns a key's text before shortening: without quotes, unless that is empty or ambiguous.
func (k *keyLabels) textOf(key Value) string {
	if text := key.String(); text != "" && k.lookalikes[visiblePart(text)] < 2 {
		return text
	}
	return key.Display()
}
