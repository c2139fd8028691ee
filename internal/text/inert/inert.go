// Package inert keeps users' text from being taken for anything else by a terminal, a CI
// runner or a viewer of reports. Text for people passes a Writer. Each format for machines has
// a function. Since all output passes here, this is also where secrets are hidden, after the check has seen the true values.
package inert

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// reordersText reports whether a character changes the direction of text or breaks its line.
func reordersText(r rune) bool {
	return r > unicode.MaxLatin1 && (unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029')
}

func isHarmful(r rune) bool { return unicode.IsControl(r) || reordersText(r) }

// Runners of GitHub and Azure obey these anywhere in a line.
var commands = strings.NewReplacer("##[", `##\[`, "##vso[", `##vso\[`)

// Text returns text for any place within a line.
func Text(s string) string {
	s = strings.Map(func(r rune) rune {
		if isHarmful(r) {
			return '?'
		}
		return r
	}, secrets.Hide(s))
	if strings.Contains(s, "##") {
		return commands.Replace(s)
	}
	return s
}

// Line is Text for the start of a line, where GitHub's runner obeys ::, even after spaces.
func Line(s string) string { return Lines(Text(s)) }

// Lines returns a text as a Writer writes it.
func Lines(s string) string { return new(Writer).escapeText(s) }

var links = strings.NewReplacer("](", "] (", "://", "[:]//", "www.", "www[.]", "< ", "< ", "<", "‹")

// SARIF returns the text of a message, in which viewers would follow links.
func SARIF(s string) string { return links.Replace(Text(s)) }

// XML returns the content of an element or an attribute. Characters that XML forbids are replaced.
func XML(s string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(Text(s))) // a Builder never fails
	return escaped.String()
}

// HTML returns a page without the characters that reorder text, which html/template keeps.
func HTML(page []byte) []byte {
	page = []byte(secrets.HideInHTML(string(page)))
	return replaceRunes(page, reordersText, func(rune) string { return "?" })
}

// JSON returns the same JSON with escapes for what encoding/json keeps.
func JSON(text []byte) []byte {
	text = secrets.HideInJSON(text)
	if bytes.Contains(text, []byte("##")) {
		text = bytes.ReplaceAll(text, []byte("##"), []byte(`\u0023\u0023`))
	}
	return replaceRunes(text, func(r rune) bool { return reordersText(r) || (r > '~' && unicode.IsControl(r)) }, func(r rune) string { return fmt.Sprintf(`\u%04x`, r) })
}

func replaceRunes(text []byte, unwanted func(rune) bool, by func(rune) string) []byte {
	if !bytes.ContainsFunc(text, unwanted) {
		return text
	}
	var out bytes.Buffer
	for _, r := range string(text) {
		if unwanted(r) {
			out.WriteString(by(r))
		} else {
			out.WriteRune(r)
		}
	}
	return out.Bytes()
}
