package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sourceFiles lists the files of the repository, without what builds and runs leave in it.
func sourceFiles(t *testing.T) (paths []string) {
	t.Helper()
	generated := []string{".git", "bin", "dist", "hunts", "node_modules", "target", ".pytest_cache"}
	err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		path = filepath.ToSlash(path)
		isStore := entry.Name() == "store" && path != "../../internal/toys/store"
		if entry.IsDir() && (isStore || slices.Contains(generated, entry.Name())) {
			return filepath.SkipDir
		}
		if entry.Type().IsRegular() {
			paths = append(paths, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

// anchorsOf returns the headings of documents, each as path#anchor.
func anchorsOf(all []*document) map[string]bool {
	anchors := map[string]bool{}
	for _, d := range all {
		for _, m := range heading.FindAllStringSubmatch(d.text, -1) {
			anchors[d.path+"#"+slug(m[1])] = true
		}
	}
	return anchors
}

var pagePath = regexp.MustCompile(`\b((?:docs|toys)/[\w/-]+\.md)(#[\w-]+)?`)

// Help, messages and templates name pages by their paths. The links in SARIF are put together
// from parts, and are found here in the expected reports in testdata.
func TestPagesThatFilesNameExist(t *testing.T) {
	t.Parallel()
	anchors := anchorsOf(documents(t))
	named := 0
	for _, path := range sourceFiles(t) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		// A program that was built here, or a file that a release stored, names the pages of its day.
		if slices.Contains(text, 0) || strings.Contains(path, "/testdata/stored/") {
			continue
		}
		for _, m := range pagePath.FindAllStringSubmatch(string(text), -1) {
			named++
			if _, err := os.Stat(filepath.Join("../..", m[1])); err != nil || (m[2] != "" && !anchors[m[0]]) {
				t.Errorf("%s names %s, which does not exist", strings.TrimPrefix(path, "../../"), m[0])
			}
		}
	}
	if named == 0 {
		t.Error("no file names a page")
	}
}
