package own

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// reply is what a server sent over HTTP.
type reply struct {
	status int
	header http.Header
	body   string
	json   histories.Value // the body, if isJSON
	isJSON bool
	values map[string]string // the placeholders of the request
}

func newReply(op operation, response *http.Response, body []byte) *reply {
	r := &reply{status: response.StatusCode, header: response.Header, body: strings.TrimSpace(string(body)), values: requestValues(op)}
	r.isJSON = json.Unmarshal(body, &r.json) == nil
	return r
}

// fillPlaceholders replaces the placeholders of a text, which were checked when the file was read.
func (r *reply) fillPlaceholders(text string) string {
	if strings.Contains(text, "$") {
		text, _ = fillAll(text, r.values)
	}
	return text
}

// isPlace reports whether a text names a place in a reply: .a.0.b is a path in its JSON, and
// "header X" a header.
func isPlace(text string) bool {
	return strings.HasPrefix(text, ".") || strings.HasPrefix(text, "header ")
}

// valueAt returns what a reply has at a place, or nil if there is nothing.
func (r *reply) valueAt(place string) histories.Value {
	place = r.fillPlaceholders(place)
	if name, ok := strings.CutPrefix(place, "header "); ok {
		return keyops.Number(r.header.Get(name))
	}
	at := r.json
	if !r.isJSON {
		at = histories.String(r.body)
	}
	for _, name := range strings.FieldsFunc(place, func(r rune) bool { return strings.ContainsRune(".[]", r) }) {
		at = childValue(at, name)
	}
	if text, ok := at.AsString(); ok {
		return keyops.Number(text)
	}
	return at
}

// valueAtOrBody is like valueAt, but takes the whole body if no place is given or the body has no parts.
func (r *reply) valueAtOrBody(place string) histories.Value {
	if (place == "" && !strings.HasPrefix(r.body, "[")) || (strings.HasPrefix(place, ".") && !r.isJSON) {
		return keyops.Number(r.body)
	}
	return r.valueAt(place)
}

// placeOf returns the place of a part of v that is wanted, or "".
func placeOf(v histories.Value, wanted func(histories.Value) bool) string {
	if wanted(v) {
		return "."
	}
	parts, _ := v.Pairs()
	if v.Kind() == histories.ListKind {
		elements, _ := v.Elements()
		for i, element := range elements {
			parts = append(parts, histories.Pair{Key: histories.String(strconv.Itoa(i)), Value: element})
		}
	}
	for _, p := range parts {
		if rest := placeOf(p.Value, wanted); rest != "" {
			name, _ := p.Key.Name()
			return strings.TrimSuffix("."+name+rest, ".")
		}
	}
	return ""
}

// childValue returns a field of an object or an element of a list.
func childValue(v histories.Value, name string) histories.Value {
	if pairs, ok := v.Pairs(); ok {
		for _, p := range pairs {
			if key, _ := p.Key.Name(); key == name {
				return p.Value
			}
		}
		return histories.Nil
	}
	elements, _ := v.Elements()
	if i, err := strconv.Atoi(name); err == nil && i >= 0 && i < len(elements) {
		return elements[i]
	}
	return histories.Nil
}
