package serverlog

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEachLineOfARotatedLogIsReadOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "app.log")
	r := Reader{Path: path, CopyTo: path + ".copy"}
	defer r.Close()
	expect := func(change error, want string) {
		t.Helper()
		var lines []string
		err := r.NewLines(false, func(line string) { lines = append(lines, line) })
		if got := strings.Join(lines, " "); got != want || errors.Join(change, err) != nil {
			t.Fatalf("expected %q, found %q: %v", want, got, errors.Join(change, err))
		}
	}
	add := func(path, text string) error { return appendTo(path, []byte(text)) }

	expect(nil, "")
	expect(add(path, "one\ntw"), "one")
	expect(add(path, "o\r\n"), "two")
	expect(errors.Join(add(path, "three\n"), os.Rename(path, path+".1")), "three")
	expect(errors.Join(add(path+".1", "four\n"), add(path, "five\n")), "four five")
	expect(add(path+".1", "late\n"), "late")
	expect(os.WriteFile(path, []byte("rewritten\n"), 0o600), "rewritten")
	expect(os.Truncate(path, 0), "")
	expect(add(path, "rewritten\n"), "rewritten")
	if copied, err := os.ReadFile(r.CopyTo); strings.Count(string(copied), "\n") != 8 {
		t.Errorf("expected eight lines in the copy, found %q: %v", copied, err)
	}
}
