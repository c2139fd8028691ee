package jsonl

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func read(file string) (all []string, err error) {
	err = Read(file, func(s string) { all = append(all, s) })
	return all, err
}

func TestWriteAndRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results")
	if got, err := read(file); err != nil || got != nil {
		t.Errorf("a missing file: got %q, %v", got, err)
	}
	long := strings.Repeat("x", 1<<17)
	if err := Write(file, map[string]string{"c": "last", "a": "z", "b": long}); err != nil {
		t.Fatal(err)
	}
	if got, err := read(file); err != nil || !slices.Equal(got, []string{"z", long, "last"}) {
		t.Errorf("got %.9q, %v", got, err)
	}
}

func TestAnErrorNamesItsLine(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results")
	if err := os.WriteFile(file, []byte("\"a\"\r\n \n\"b\"\n\"c"), 0o644); err != nil {
		t.Fatal(err)
	}
	got, err := read(file)
	if err == nil || !strings.HasPrefix(err.Error(), file+":4: ") || !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("got %q, %v", got, err)
	}
}
