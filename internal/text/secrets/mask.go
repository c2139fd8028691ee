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

// Mask replaces secrets with their references, or with Hidden. The zero value knows none, and hides only what
// the function Hide does.
type Mask struct {
	// secrets are those that the mask was made from.
	secrets []secret
	// replacer has the secrets that are hidden wherever they occur. overwriter has the same ones, and keeps their length.
	replacer, overwriter *strings.Replacer
	// words has the references of the secrets that are hidden only where they stand alone: see ordinaryWord.
	words map[string]string
}

// IsZero reports whether the mask knows no secret.
func (m Mask) IsZero() bool { return m.replacer == nil }

// HasOnlyGuesses reports whether the mask knows only arguments that might be secrets, and neither the value of a
// variable nor one that its name or its place marks as a secret.
func (m Mask) HasOnlyGuesses() bool { return m.withoutGuesses().IsZero() }

func (m Mask) withoutGuesses() Mask {
	return maskOf(slices.DeleteFunc(slices.Clone(m.secrets), func(s secret) bool { return s.isGuess }))
}

// With returns a mask that also hides the secrets of another one.
func (m Mask) With(other Mask) Mask { return maskOf(slices.Concat(m.secrets, other.secrets)) }

// Hide returns a text without the secrets.
func (m Mask) Hide(text string) string { return Hide(m.hideValues(text)) }

// IsIn reports whether a server's data has a secret that the mask knows, or the login of a URL. A name such as
// password does not count, since it also occurs in the comments of default settings.
func (m Mask) IsIn(data string) bool { return HideInURLs(m.hideValues(data)) != data }

// hideValues hides only the secrets that the mask knows.
func (m Mask) hideValues(text string) string {
	if !m.IsZero() {
		text = m.replacer.Replace(text)
	}
	for word, reference := range m.words {
		text = replaceWord(text, word, reference)
	}
	return text
}

// overwriteValues is like hideValues for binary data, in which all other bytes must keep their offsets.
func (m Mask) overwriteValues(data string) string {
	if !m.IsZero() {
		data = m.overwriter.Replace(data)
	}
	for word := range m.words {
		data = replaceWord(data, word, asterisksFor(word))
	}
	return data
}

func asterisksFor(text string) string { return strings.Repeat("*", len(text)) }

type secret struct {
	reference, value string
	// isEmbedded is set if the user has put it into a longer word or a path, as in -p${PW}. It is then hidden there too.
	isEmbedded bool
	// isGuess is set if only its position or its look suggests that the value is a secret.
	isGuess bool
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
	var pairs, overwritten []string
	for _, s := range all { // so that masking twice changes nothing
		if isReference(s.reference) {
			pairs = append(pairs, s.reference, s.reference)
		}
	}
	for _, form := range slices.Backward(slices.Sorted(maps.Keys(references))) { // a value before its prefixes
		pairs = append(pairs, form, references[form])
		overwritten = append(overwritten, form, asterisksFor(form))
	}
	return Mask{secrets: all, replacer: strings.NewReplacer(pairs...), overwriter: strings.NewReplacer(overwritten...), words: words}
}

var htmlInJSON = strings.NewReplacer("&", `\u0026`, "<", `\u003c`, ">", `\u003e`)
