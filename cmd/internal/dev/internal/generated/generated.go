// Package generated replaces the part of a document that a target of make writes.
package generated

import (
	"fmt"
	"os"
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

// Update rewrites a file with text between the two comments of the target.
func Update(file, target, text string) error {
	old, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	document, err := Replace(string(old), target, text)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return os.WriteFile(file, []byte(document), 0o644)
}
