// Package bom decodes texts that may begin with a byte order mark. Editors on Windows put one before UTF-8, and
// PowerShell's > writes UTF-16 with one.
//
// The result is UTF-8 without the mark.
package bom

import (
	"bufio"
	"bytes"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode decodes the content of a file. A text without a mark stays as it is, even if it is not valid UTF-8, so that its
// parser can say where it is damaged.
func Decode(file []byte) []byte {
	text, _, _ := transform.Bytes(newDecoder(), file) // cannot fail, since invalid UTF-16 becomes U+FFFD
	return text
}

// DecodeLatin1 is like Decode, for a format in which a text without a mark is Latin-1.
func DecodeLatin1(file []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(charmap.ISO8859_1.NewDecoder()), file) // cannot fail
	return text
}

// NewReader decodes a stream as Decode does. If it has no mark, r itself is returned, because copying a large history
// through the decoder would slow its check by 3 to 4 %.
func NewReader(r *bufio.Reader) *bufio.Reader {
	const longestMark = 3
	head, _ := r.Peek(longestMark)
	if hasNoMark := bytes.Equal(Decode(head), head); hasNoMark {
		return r
	}
	return bufio.NewReaderSize(transform.NewReader(r, newDecoder()), r.Size())
}

// newDecoder returns a decoder that follows the byte order mark, and copies a text without one unchanged.
func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }
