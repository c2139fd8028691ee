package main

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// filesNotInList returns the Go files below dir that a list does not name. Each line of the list is a
// folder and its files, without ".go".
func filesNotInList(dir, list string) (files []string, err error) {
	lines, err := readLines(list)
	if err != nil {
		return nil, err
	}
	old := map[string]bool{}
	for _, line := range lines {
		words := strings.Fields(line)
		for _, name := range words[1:] {
			old[path.Join(words[0], name+".go")] = true
		}
	}
	files, err = goFiles(dir)
	return slices.DeleteFunc(files, func(name string) bool { return old[name] }), err
}

// goFiles returns all Go files below dir.
func goFiles(dir string) (files []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case d.IsDir() && (d.Name()[0] == '.' || slices.Contains([]string{"bin", "dist", "store", "vendor"}, name)):
			return fs.SkipDir
		case !d.IsDir() && path.Ext(name) == ".go":
			files = append(files, name)
		}
		return nil
	})
	return files, err
}
