// Package textlines splits a text file into lines, whichever editor has saved it.
package textlines

import (
	"regexp"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var lineEnd = regexp.MustCompile(`\r\n?|\n`)

// Split returns the lines of a text in UTF-8, or in UTF-16 with a byte order mark.
func Split(text []byte) ([]string, error) {
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	if err != nil {
		return nil, err
	}
	return lineEnd.Split(string(text), -1), nil
}
