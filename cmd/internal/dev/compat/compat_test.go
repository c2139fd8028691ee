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

func TestIncompatibleChangesAreFound(t *testing.T) {
	then := module(t, map[string]string{
		"a/a.go":          "package a; func Gone() {}; func Typed(int) {}; type I interface{ L() }; type S struct{ n int }; type T struct{ f func() }; const Version = 1",
		"b/b.go":          "package b",
		"internal/c/c.go": "package c",
		"accepted.txt":    "# A comment.\nsince v1: ./a.Version: value changed from 1 to 2\n",
	})
	if _, err := incompatibleChanges(then, then); err == nil {
		t.Error("no error without a description")
	}
	if err := recordAPI(then, filepath.Join(then, "v1"+apiSuffix)); err != nil {
		t.Fatal(err)
	}
	now := module(t, map[string]string{
		"a/a.go": "package a; func Added() {}; func Typed(bool) {}; type I interface{ L(); M() }; type S struct{ s []int }; type T struct{ f func() }; const Version = 2",
	})
	want := []string{
		"since v1: ./a.Gone: removed",
		"since v1: ./a.I.M: added",
		"since v1: ./a.S: old is comparable, new is not",
		"since v1: ./a.Typed: changed from func(int) to func(bool)",
		"since v1: package example.com/m/b: removed",
	}
	if got, err := incompatibleChanges(now, then); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestInternalTypesThatUsersReachAreCompared(t *testing.T) {
	const imports = `package a; import "example.com/m/internal/c"; `
	const user = `package b; import "example.com/m/a"; func Use(a.Moved, a.Shrunk, a.Renamed) {}`
	then := module(t, map[string]string{
		"a/a.go": imports + `type Alias = c.Alias; type Renamed = c.Former
			type Moved struct{ F int }; func (Moved) M() {}
			type Shrunk struct{ F, Gone int }`,
		"b/b.go": user,
		"internal/c/c.go": `package c; import "example.com/m/internal/d"
			type Alias struct{ Gone int; Part d.Part }; func (Alias) Lost() {}
			type Former struct{ F int }
			type Unreached struct{ Gone int }`,
		"internal/d/d.go": "package d; type Part struct{ F, Gone int }",
		"accepted.txt":    "",
	})
	for _, release := range []string{"v1", "v2"} {
		if err := recordAPI(then, filepath.Join(then, release+apiSuffix)); err != nil {
			t.Fatal(err)
		}
	}
	now := module(t, map[string]string{
		"a/a.go": imports + "type Alias = c.Alias; type Renamed = c.Present; type Moved = c.Arrived; type Shrunk = c.Shrunk",
		"b/b.go": user,
		"internal/c/c.go": `package c; import "example.com/m/internal/d"
			type Alias struct{ Part d.Part }
			type Present struct{ F int }
			type Unreached struct{}
			type Arrived struct{ F, Added int }; func (Arrived) M() {}
			type Shrunk struct{ F int }`,
		"internal/d/d.go": "package d; type Part struct{ F int }",
	})
	var want []string
	for _, since := range []string{"since v1: ", "since v2: "} {
		want = append(want,
			since+"./a.Alias.Gone: removed",
			since+"./a.Part.Gone: removed",
			since+"./a.Shrunk.Gone: removed",
			since+"./internal/c.example.com/m/a.Alias.Lost: removed",
		)
	}
	if got, err := incompatibleChanges(now, then); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestFilesOfTheListAreNotAdded(t *testing.T) {
	dir := module(t, map[string]string{"a/old.go": "", "a/new_test.go": "", "b/old.go": "", "bin/built.go": "", "files.txt": "a old\n"})
	want := []string{"a/new_test.go", "b/old.go"}
	if got, err := filesNotInList(dir, filepath.Join(dir, "files.txt")); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
