package bom_test

import (
	"bufio"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stalemate-io/stalemate/internal/text/bom"
)

func TestFilesAndStreamsAreDecodedAlike(t *testing.T) {
	for _, c := range []struct{ name, file, want string }{
		{"empty", "", ""},
		{"only a mark", "\ufeff", ""},
		{"UTF-8", "aü", "aü"},
		{"UTF-8 with a mark", "\ufeffaü", "aü"},
		{"UTF-16, little-endian", "\xff\xfea\x00\xfc\x00", "aü"},
		{"UTF-16, big-endian", "\xfe\xff\x00a\x00\xfc", "aü"},
		{"UTF-16 that is cut off", "\xff\xfea\x00\xfc", "a\ufffd"},
		{"invalid UTF-8", "a\xfc", "a\xfc"},
	} {
		if got := bom.Decode([]byte(c.file)); string(got) != c.want {
			t.Errorf("%s: Decode returned %q, want %q", c.name, got, c.want)
		}
		got, err := io.ReadAll(bom.NewReader(bufio.NewReader(iotest.OneByteReader(strings.NewReader(c.file)))))
		if err != nil || string(got) != c.want {
			t.Errorf("%s: the reader returned %q and %v, want %q", c.name, got, err, c.want)
		}
	}
}
