package secrets

import (
	"cmp"
	"encoding/base64"
	"html"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// minSecretLength is the length below which a value would be found in texts by chance.
const minSecretLength = 4

// Mask replaces secrets with their references, or with Hidden. The zero value knows none, and hides only the
// credentials of URLs.
type Mask struct {
	// replacer has the secrets that are hidden wherever they occur.
	replacer *strings.Replacer
	// words has the references of the secrets that are hidden only where they stand alone: see ordinaryWord.
	words map[string]string
}

// IsZero reports whether the mask knows no secret.
func (m Mask) IsZero() bool { return m.replacer == nil }

// Hide returns a text without the secrets.
func (m Mask) Hide(text string) string {
	if !m.IsZero() {
		text = m.replacer.Replace(text)
	}
	for word, reference := range m.words {
		text = replaceWord(text, word, reference)
	}
	return HideInURLs(text)
}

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
		for _, part := range namedSecrets(value) { // a server may repeat only the password of a URL
			all = append(all, secret{reference: ref, value: part.value})
		}
	}
	return all
}

var shellVariable = regexp.MustCompile(`\$([A-Z_][A-Z\d_]*)`)

// secretsFromShellVariables is for $NAME, which a command also uses for things such as its home folder.
func secretsFromShellVariables(command string) (all []secret) {
	for _, found := range shellVariable.FindAllStringSubmatch(command, -1) {
		value := os.Getenv(found[1])
		if IsSecretKey(found[1]) || secretsOfValue(value) != nil {
			all = append(all, secretsFromVariables("${"+found[1]+"}")...)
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
				words[v] = cmp.Or(words[v], s.reference)
				continue
			}
			quoted := strconv.Quote(v)
			quoted = quoted[1 : len(quoted)-1]
			for _, form := range []string{
				v, url.QueryEscape(v), url.PathEscape(v), (&url.URL{Path: v}).EscapedPath(), html.EscapeString(v),
				quoted, strings.ReplaceAll(quoted, "/", `\/`), htmlInJSON.Replace(quoted),
				strings.ReplaceAll(v, "'", "''"), strings.ReplaceAll(v, "'", `'\''`), // in YAML, and for a shell
				base64.RawStdEncoding.EncodeToString([]byte(v)),
			} {
				references[form] = cmp.Or(references[form], s.reference)
			}
		}
	}
	if len(references) == 0 && len(words) == 0 {
		return Mask{}
	}
	var pairs []string
	for _, s := range all { // so that masking twice changes nothing
		if isReference(s.reference) {
			pairs = append(pairs, s.reference, s.reference)
		}
	}
	for _, form := range slices.Backward(slices.Sorted(maps.Keys(references))) { // a value before its prefixes
		pairs = append(pairs, form, references[form])
	}
	return Mask{strings.NewReplacer(pairs...), words}
}

var htmlInJSON = strings.NewReplacer("&", `\u0026`, "<", `\u003c`, ">", `\u003e`)
