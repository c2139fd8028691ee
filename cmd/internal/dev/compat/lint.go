package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/build"
	"go/format"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// added returns the Go files below dir that a list does not name. Each line of the list is a
// folder and its files, without ".go".
func added(dir, list string) (files []string, err error) {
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

// lint returns what gofmt and staticcheck find in the added files. staticcheck sees those that
// are built on this platform.
func lint(dir, list string, staticcheck []string) (problems []string, err error) {
	files, err := added(dir, list)
	if err != nil {
		return nil, err
	}
	folders := map[string][]string{} // by the folder of their module
	for _, name := range files {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		if formatted, err := format.Source(text); err != nil {
			return nil, fmt.Errorf("%s:%w", name, err)
		} else if !bytes.Equal(text, formatted) {
			problems = append(problems, name+": gofmt would change it")
		}
		folder := "./" + path.Dir(name)
		built, err := build.Default.MatchFile(filepath.Join(dir, folder), path.Base(name))
		if err != nil {
			return nil, err
		}
		module, pattern := moduleOf(dir, path.Dir(name))
		// The go command sees no package in these folders. The files of the seeded runtime compile only as a part of Go.
		ignored := strings.Contains(folder+"/", "/testdata/") || strings.Contains(folder, "/_")
		if built && !ignored && !slices.Contains(folders[module], pattern) {
			folders[module] = append(folders[module], pattern)
		}
	}
	for _, module := range slices.Sorted(maps.Keys(folders)) {
		c := exec.Command(staticcheck[0], slices.Concat(staticcheck[1:], []string{"-f", "json", "-tests"}, folders[module])...)
		var said bytes.Buffer
		c.Dir = module
		c.Stderr = &said
		out, err := c.Output()
		if err != nil && len(out) == 0 { // it also fails if it finds something
			return problems, fmt.Errorf("staticcheck: %w: %s", err, &said)
		}
		found, err := findingsIn(dir, files, out)
		problems = append(problems, found...)
		if err != nil {
			return problems, err
		}
	}
	return problems, nil
}

// moduleOf returns the module of a folder below dir, and the folder's name in it. An example may be a module of its own.
func moduleOf(dir, folder string) (module, pattern string) {
	for root := folder; root != "."; root = path.Dir(root) {
		module = filepath.Join(dir, root)
		if _, err := os.Stat(filepath.Join(module, "go.mod")); err == nil {
			return module, "." + strings.TrimPrefix(folder, root)
		}
	}
	return dir, "./" + folder
}

// findingsIn returns the findings of staticcheck that are about some files below dir, or that
// kept it from checking a package.
func findingsIn(dir string, files []string, out []byte) (problems []string, err error) {
	for line := range bytes.Lines(out) {
		var f struct {
			Code, Message string
			Location      struct {
				File string
				Line int
			}
		}
		if err := json.Unmarshal(line, &f); err != nil {
			return nil, fmt.Errorf("staticcheck printed %q: %w", line, err)
		}
		about, err := os.Stat(f.Location.File)
		if err != nil || f.Code == "compile" || f.Code == "config" || slices.ContainsFunc(files, func(name string) bool {
			info, err := os.Stat(filepath.Join(dir, name))
			return err == nil && os.SameFile(info, about)
		}) {
			problems = append(problems, fmt.Sprintf("%s:%d: %s (%s)", f.Location.File, f.Location.Line, f.Message, f.Code))
		}
	}
	return problems, nil
}
