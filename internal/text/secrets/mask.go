package secrets

import (
	"html"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// minSecretLength is the length below which a value would be found in texts by chance.
const minSecretLength = 4

// Mask replaces secrets with their references. The zero value has none.
type Mask struct {
	// replacer has the secrets that are hidden wherever they occur.
	replacer *strings.Replacer
	// words has the references of the secrets that are hidden only where they stand alone: see ordinaryWord.
	words map[string]string
}

// IsZero reports whether the mask hides nothing.
func (m Mask) IsZero() bool { return m.replacer == nil }

// Hide returns a text without the secrets.
func (m Mask) Hide(text string) string {
	if m.IsZero() {
		return text
	}
	text = m.replacer.Replace(text)
	for word, reference := range m.words {
		text = replaceWord(text, word, reference)
	}
	return text
}

// Of returns the mask for all secrets of some texts, such as an experiment file.
func Of(texts ...string) Mask {
	var all []secret
	for _, text := range texts {
		all = slices.Concat(all, secretsFromLiterals(text), secretsFromVariables(text))
	}
	return maskOf(all)
}

// OfVariables returns the mask for the secrets in the environment variables that a text names.
// OfLiterals returns the mask for the secrets that are written out in the text.
func OfVariables(text string) Mask { return maskOf(secretsFromVariables(text)) }
func OfLiterals(text string) Mask  { return maskOf(secretsFromLiterals(text)) }

type secret struct {
	reference, value string
	// isEmbedded is set if the user has put it into a longer word or a path, as in -p${PW}. It is then hidden there too.
	isEmbedded bool
}

func secretsFromVariables(text string) (all []secret) {
	text = strings.ReplaceAll(text, "$$", "")
	for _, at := range reference.FindAllStringSubmatchIndex(text, -1) {
		ref := text[at[0]:at[1]]
		value, _ := lookUp(text[at[2]:at[3]])
		all = append(all, secret{reference: ref, value: strings.TrimSpace(value), isEmbedded: !standsAlone(text, at[0], at[1])})
		for _, part := range literalsIn(value) { // a server may repeat only the password of a URL
			all = append(all, secret{reference: ref, value: part.value})
		}
	}
	return all
}

func secretsFromLiterals(text string) (all []secret) {
	for _, l := range literalsInFile(text) {
		unescaped := strings.ReplaceAll(l.value, "$$", "$")
		ref := referenceTo(l.key, unescaped)
		for _, value := range []string{l.value, unescaped, l.asTyped} {
			all = append(all, secret{reference: ref, value: value})
		}
	}
	return all
}

// maskOf hides secrets in each form in which a server may repeat them.
func maskOf(all []secret) Mask {
	references := map[string]string{}
	words := map[string]string{}
	for _, s := range all {
		inQuery, _ := url.QueryUnescape(s.value)
		inPath, _ := url.PathUnescape(s.value)
		_, token, _ := strings.Cut(s.value, "Bearer ")
		lines := strings.FieldsFunc(s.value, func(r rune) bool { return r == '\n' || r == '\r' }) // logs are masked line by line
		for _, v := range append(lines, s.value, inQuery, inPath, token) {
			if len(v) < minSecretLength {
				continue
			}
			if ordinaryWord.MatchString(v) && !s.isEmbedded {
				words[v] = s.reference
				continue
			}
			quoted := strconv.Quote(v)
			quoted = quoted[1 : len(quoted)-1]
			for _, form := range []string{
				v, url.QueryEscape(v), url.PathEscape(v), (&url.URL{Path: v}).EscapedPath(), html.EscapeString(v),
				quoted, strings.ReplaceAll(quoted, "/", `\/`), htmlInJSON.Replace(quoted),
				strings.ReplaceAll(v, "'", "''"), strings.ReplaceAll(v, "'", `'\''`), // in YAML, and for a shell
			} {
				references[form] = s.reference
			}
		}
	}
	if len(references) == 0 && len(words) == 0 {
		return Mask{}
	}
	var pairs []string
	for _, s := range all { // so that masking twice changes nothing
		pairs = append(pairs, s.reference, s.reference)
	}
	for _, form := range slices.Backward(slices.Sorted(maps.Keys(references))) { // a value before its prefixes
		pairs = append(pairs, form, references[form])
	}
	return Mask{strings.NewReplacer(pairs...), words}
}

var htmlInJSON = strings.NewReplacer("&", `\u0026`, "<", `\u003c`, ">", `\u003e`)
