// Package bom decodes texts that may begin with a byte order mark. Editors on Windows put one before UTF-8, and
// PowerShell's > writes UTF-16 with one.
//
// The result is UTF-8 without the mark. A text without a mark stays as it is, even if it is not valid UTF-8, so that its
// parser can say where it is damaged.
package bom

import (
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode decodes the content of a file.
func Decode(file []byte) []byte {
	text, _, _ := transform.Bytes(newDecoder(), file) // cannot fail, since invalid UTF-16 becomes U+FFFD
	return text
}

// NewReader decodes a stream.
func NewReader(r io.Reader) io.Reader { return transform.NewReader(r, newDecoder()) }

func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }
