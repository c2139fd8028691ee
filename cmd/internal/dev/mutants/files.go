package main

import (
	"errors"
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// foldersOfChecks have the code that decides answers. All source in and below them is mutated.
var foldersOfChecks = []string{"checker", "internal/verdicts", "internal/forensics", "internal/algorithms/cycle", "internal/algorithms/implication"}

// readSources reads the source files in and below some folders, and lists their mutants in the order of their numbers.
// It leaves out tests, and packages that import "testing", since such packages only help tests.
func readSources(roots ...string) (sources []*source, all []*mutant, err error) {
	readFolder := func(folder string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if entry.Name() == "testdata" {
			return filepath.SkipDir
		}
		p, err := build.ImportDir(folder, 0)
		if _, empty := errors.AsType[*build.NoGoError](err); empty || slices.Contains(p.Imports, "testing") {
			return nil
		} else if err != nil {
			return err
		}
		for _, name := range p.GoFiles {
			s, err := readSource(path.Join(filepath.ToSlash(folder), name), len(all))
			if err != nil {
				return err
			}
			sources = append(sources, s)
			all = append(all, s.mutants...)
		}
		return nil
	}
	for _, root := range roots {
		if err := filepath.WalkDir(root, readFolder); err != nil {
			return nil, nil, err
		}
	}
	return sources, all, nil
}

// mutantsWithin returns the mutants in some files and folders, or all if there are no names. As for the
// go command, a folder includes its subfolders only if "/..." follows.
func mutantsWithin(all []*mutant, names []string) ([]*mutant, error) {
	if len(names) == 0 {
		return all, nil
	}
	var chosen []*mutant
	for _, name := range names {
		clean := path.Clean(filepath.ToSlash(name))
		folder, below := strings.CutSuffix(clean, "/...")
		before := len(chosen)
		for _, m := range all {
			if m.file == clean || path.Dir(m.file) == folder || (below && strings.HasPrefix(m.file, folder+"/")) {
				chosen = append(chosen, m)
			}
		}
		if _, err := os.Stat(folder); err != nil && len(chosen) == before {
			return nil, fmt.Errorf("expected a file or folder in %s: %w", strings.Join(foldersOfChecks, ", "), err)
		}
	}
	slices.SortFunc(chosen, func(a, b *mutant) int { return a.number - b.number })
	return slices.Compact(chosen), nil
}

// partOf returns a part of the mutants: "2/8" is the second of eight.
func partOf(all []*mutant, part string) ([]*mutant, error) {
	var n, of int
	if _, err := fmt.Sscanf(part+"\n", "%d/%d\n", &n, &of); err != nil || n < 1 || n > of {
		return nil, fmt.Errorf("-part: expected a part such as 2/8, found %q", part)
	}
	return all[len(all)*(n-1)/of : len(all)*n/of], nil
}
