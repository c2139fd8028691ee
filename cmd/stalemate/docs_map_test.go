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

func TestTheMapOfTheArchitectureMatchesTheFolders(t *testing.T) {
	t.Parallel()
	page := fileIn(t, root, "docs/architecture.md")
	for heading, folder := range map[string]string{"# Architecture": ".", "### In internal": "internal"} {
		_, section, _ := strings.Cut(page, heading+"\n")
		section, _, _ = strings.Cut(section, "\n#")
		var listed []string
		for _, firstCell := range regexp.MustCompile(`(?m)^\| [^|]*`).FindAllString(section, -1) {
			for _, name := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(firstCell, -1) {
				listed = append(listed, name[1])
			}
		}
		slices.Sort(listed)
		if found := foldersOfSource(t, folder); !slices.Equal(listed, found) {
			t.Errorf("%s lists\n%v, but the folders are\n%v", heading, listed, found)
		}
	}
}

// foldersOfSource returns the folders in a folder of the module, without the hidden ones and those that make creates.
func foldersOfSource(t *testing.T, folder string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Join(root, folder))
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if name := entry.Name(); entry.IsDir() && name[0] != '.' && !slices.Contains([]string{"bin", "dist", "store", "vendor"}, name) {
			names = append(names, name)
		}
	}
	return names
}

func TestThePackageCommentOfHistoriesMapsItsFiles(t *testing.T) {
	t.Parallel()
	files := os.DirFS(filepath.Join(root, "internal/histories"))
	mapped := []string{"doc.go"}
	for _, pattern := range regexp.MustCompile(`[\w*]+\.go\b`).FindAllString(fileIn(t, root, "internal/histories/doc.go"), -1) {
		matches, _ := fs.Glob(files, pattern)
		if len(matches) == 0 {
			t.Errorf("there is no file %s", pattern)
		}
		mapped = append(mapped, matches...)
	}
	all, _ := fs.Glob(files, "*.go")
	for _, name := range all {
		if !strings.HasSuffix(name, "_test.go") && !slices.Contains(mapped, name) {
			t.Errorf("internal/histories/doc.go does not name %s", name)
		}
	}
}
