package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
)

func module(t *testing.T, files map[string]string) string {
	t.Helper()
	tree := fstest.MapFS{"go.mod": {Data: []byte("module example.com/m\ngo 1.26\n")}}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestFilesOfTheListAreNotAdded(t *testing.T) {
	dir := module(t, map[string]string{"a/old.go": "", "a/new_test.go": "", "b/old.go": "", "bin/built.go": "", "files.txt": "a old\n"})
	want := []string{"a/new_test.go", "b/old.go"}
	if got, err := filesNotInList(dir, filepath.Join(dir, "files.txt")); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
