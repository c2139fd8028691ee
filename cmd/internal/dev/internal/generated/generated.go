// Package generated replaces the part of a document that a target of make writes.
package generated

import (
	"fmt"
	"strings"
)

// Replace returns the document with text between the two comments of the target.
func Replace(document, target, text string) (string, error) {
	begin, end := "<!-- make "+target+" writes what follows -->\n", "\n<!-- make "+target+" wrote this -->"
	before, rest, ok1 := strings.Cut(document, begin)
	_, after, ok2 := strings.Cut(rest, end)
	if !ok1 || !ok2 {
		return "", fmt.Errorf("expected the comments %q and %q", begin, end)
	}
	return before + begin + text + end + after, nil
}
