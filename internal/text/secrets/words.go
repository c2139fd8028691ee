package secrets

import (
	"regexp"
	"strings"
)

// A password such as postgres or 1234 also occurs by chance in paths, names and numbers. Masking it there would turn
// /usr/lib/postgresql into /usr/lib/${PGPASSWORD}ql, which damages the text and gives the password away. So such a
// word is masked only where it stands alone, as it does wherever it is used as a password.

// maxContext is how many bytes on each side of a word decide whether it stands alone.
const maxContext = 8

var (
	ordinaryWord = regexp.MustCompile(`^(?:[A-Za-z][a-z]{0,11}|\d{1,8})$`)
	// nameBefore and nameAfter match the text next to a word if that text continues a name, a path, a flag or a key.
	nameBefore = regexp.MustCompile(`(?:[\w/-]|\w\.|\$\{)$`)
	nameAfter  = regexp.MustCompile(`^(?:[\w/=]|[.-]\w|://)`)
	// escapeBefore matches an escaped character or a colour. It ends like a name, but separates words.
	escapeBefore = regexp.MustCompile(`(?:%[[:xdigit:]]{2}|\\[nrt]|\\[ux][[:xdigit:]]+|[\[;]\d*m)$`)
)

// standsAlone reports whether the part of a text from start to end is no part of a longer name or of a path.
func standsAlone(text string, start, end int) bool {
	before := text[max(0, start-maxContext):start]
	after := text[end:min(len(text), end+maxContext)]
	return (!nameBefore.MatchString(before) || escapeBefore.MatchString(before)) && !nameAfter.MatchString(after)
}

// replaceWord replaces a word wherever it stands alone.
func replaceWord(text, word, replacement string) string {
	var replaced strings.Builder
	copied := 0
	for from := 0; ; {
		offset := strings.Index(text[from:], word)
		if offset < 0 {
			return replaced.String() + text[copied:]
		}
		start := from + offset
		from = start + len(word)
		if standsAlone(text, start, from) {
			replaced.WriteString(text[copied:start] + replacement)
			copied = from
		}
	}
}
