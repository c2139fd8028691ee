package folders

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// This file recognizes files that hold something, or stand for something, which cannot be looked into.

// signatures has how such files begin, after one layer of gzip or Zstandard is removed.
var signatures = []struct {
	why    skipReason
	begins []string
}{
	{packed, []string{
		"BZh", "\xfd7zXZ\x00", "\x5d\x00\x00", "LZIP\x01", "\x89LZO", "\x04\x22\x4d\x18", "\x02\x21\x4c\x18", // bzip2, xz, lzma, lzip, lzop, LZ4
		"\xff\x06\x00\x00sNaPpY", "\x82SNAPPY", "\x1f\x9d", "\x1f\x8b", "\x28\xb5\x2f\xfd", // Snappy, compress, gzip, Zstandard
		"\x78\x01", "\x78\x9c", "\x78\xda", // zlib
	}},
	{archive, []string{"PK\x03\x04", "PK\x07\x08", "7z\xbc\xaf\x27\x1c", "Rar!\x1a\x07", "070701", "070702", "070707", "\xc7\x71", "MSCF\x00"}},
	{binaryData, []string{"PAR1", "ARROW1", "Obj\x01", "SQLite format 3\x00", "\xd0\xcf\x11\xe0"}}, // Parquet, Arrow, Avro, SQLite, Excel
	{pointer, []string{"version https://git-lfs", "version https://hawser"}},
}

// annexPointer matches what git-annex leaves in place of a file: a pointer, or a link that was
// checked out as text.
var annexPointer = regexp.MustCompile(`^(/|(\.\./)*\.git/)annex/objects/\S+\s*$`)

// dataExtensions are the extensions of formats in which programs save records. A file that has one
// and is not text is encoded in a way that has no signature, as in history.jsonl.br or history.gob.
var dataExtensions = []string{"jsonl", "ndjson", "json", "edn", "csv", "tsv", "br", "gob", "pb", "msgpack", "cbor", "bson", "pickle", "pkl"}

// whyNotSearchable returns why a file with this beginning cannot be searched as text, or "".
func whyNotSearchable(path string, head []byte) skipReason {
	begins := func(signature string) bool { return bytes.HasPrefix(head, []byte(signature)) }
	extension := filepath.Ext(path)
	if (extension == ".jar" && begins("PK")) || begins("\x00\x05\x16\x07") { // a program; the attributes of a file from macOS
		return unknown
	}
	for _, s := range signatures {
		if slices.ContainsFunc(s.begins, begins) {
			return s.why
		}
	}
	switch {
	case isTar(head):
		return archive
	case annexPointer.Match(head), extension == ".dvc" && isMissing(strings.TrimSuffix(path, extension)):
		return pointer
	case !isBinary(head) || kafkalogs.Detect(head):
		return ""
	case hasDataExtension(path), hasOperations(head):
		return binaryData
	}
	return unknown
}

func isTar(head []byte) bool { return len(head) > 262 && string(head[257:262]) == "ustar" }

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return err != nil
}

// isBinary reports whether the beginning of a file is not text, neither in UTF-8 nor in an older encoding.
func isBinary(head []byte) bool {
	control := func(b byte) bool { return b < '\a' }
	if len(head) == headBytes { // it may end within a character
		head = head[:headBytes-utf8.UTFMax]
		for len(head) > 0 && head[len(head)-1] >= utf8.RuneSelf {
			head = head[:len(head)-1]
		}
	}
	return slices.ContainsFunc(head, control) && !utf8.Valid(head)
}

func hasDataExtension(path string) bool {
	extensions := strings.Split(strings.ToLower(filepath.Base(path)), ".")[1:]
	return slices.ContainsFunc(extensions, func(e string) bool { return slices.Contains(dataExtensions, e) })
}
