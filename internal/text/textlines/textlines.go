// Package textlines splits a text file into lines, whichever editor has saved it.
package textlines

import (
	"regexp"

	"github.com/stalemate-io/stalemate/internal/text/bom"
)

var lineEnd = regexp.MustCompile(`\r\n?|\n`)

// Split returns the lines of a file in UTF-8, or in UTF-16 with a byte order mark.
func Split(file []byte) []string { return lineEnd.Split(string(bom.Decode(file)), -1) }
