package split

import (
	"bytes"
	"io"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// LeadingCommentsLength returns the length of the comment lines at the start of a text. In EDN, # begins
// tags and sets as well.
func LeadingCommentsLength(head []byte) (n int) {
	at := 0
	cannotBeEDN := true
	for line := range bytes.Lines(head) {
		at += len(line)
		switch text := bytes.TrimSpace(line); {
		case len(text) == 0:
		case text[0] != '#' && !bytes.HasPrefix(text, []byte("//")):
			// A line such as #foo may be a tag of EDN. It is a comment only if JSON follows, which a quoted key shows.
			if rest := bytes.TrimLeft(head[at-len(line):], "[{ \t\r\n"); cannotBeEDN || bytes.HasPrefix(rest, []byte{'"'}) {
				return n
			}
			return 0
		default:
			n = at
			cannotBeEDN = cannotBeEDN && (len(text) == 1 || bytes.ContainsAny(text[1:2], " \t/#!"))
		}
	}
	return 0
}

// EmptyLines returns as many empty lines as a text has lines.
func EmptyLines(text []byte) []byte {
	return bytes.Repeat([]byte{'\n'}, bytes.Count(text, []byte{'\n'}))
}

// blankLeadingComments replaces the leading comments of a text by empty lines.
func blankLeadingComments(text *histories.Plaintext) (*histories.Plaintext, error) {
	head := text.Head()
	n := LeadingCommentsLength(head)
	if n == 0 {
		return text, nil
	}
	empty := EmptyLines(head[:n])
	if _, err := io.CopyN(io.Discard, text, int64(n)); err != nil {
		return nil, err
	}
	return histories.Decompress(io.MultiReader(bytes.NewReader(empty), text))
}
