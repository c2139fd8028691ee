package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// equivalentFiles explain the mutants that no test needs to catch. Their README gives the format.
const equivalentFiles = "cmd/internal/dev/mutants/equivalent/*.txt"

// equivalentEntry is an entry in a file of equivalent mutants: the name of a mutant, and why no test can catch it.
type equivalentEntry struct {
	place                  string // file and line of the entry
	file, function, change string
	argument               string
	mutants                []*mutant
}

// anyChange in place of a change stands for all mutants of a function.
const anyChange = "*"

// readEntries reads the files that match a pattern, and finds the mutants of each entry among all.
// It gives them the entry's argument. It is an error if an entry has no mutant.
func readEntries(pattern string, all []*mutant) ([]*equivalentEntry, error) {
	files, err := filepath.Glob(pattern)
	if err != nil {
		return nil, err
	}
	var entries []*equivalentEntry
	for _, file := range files {
		more, err := entriesOf(file)
		if err != nil {
			return nil, err
		}
		entries = append(entries, more...)
	}
	byFunction := map[string][]*mutant{}
	for _, m := range all {
		byFunction[m.function] = append(byFunction[m.function], m)
	}
	for _, e := range entries {
		if problem := e.find(byFunction[e.function]); problem != nil {
			err = errors.Join(err, fmt.Errorf("%s: %s %s: %s: %w", e.place, e.file, e.function, e.change, problem))
		}
		for _, m := range e.mutants {
			m.argument = e.argument
		}
	}
	return entries, err
}

func entriesOf(file string) ([]*equivalentEntry, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var entries, open []*equivalentEntry // open are the entries that share the next argument
	for n, line := range strings.Split(string(text), "\n") {
		words := strings.TrimSpace(line)
		switch indented := !strings.HasPrefix(line, words); {
		case words == "" || strings.HasPrefix(line, "#"):
		case indented && len(open) == 0:
			return nil, fmt.Errorf("%s:%d: expected the name of a mutant before its argument, found %q", file, n+1, words)
		case indented:
			for _, e := range open {
				e.argument = strings.TrimSpace(e.argument + " " + words)
			}
		default:
			if len(open) > 0 && open[0].argument != "" {
				open = nil
			}
			e := &equivalentEntry{place: fmt.Sprintf("%s:%d", file, n+1)}
			e.file, words, _ = strings.Cut(words, " ")
			e.function, e.change, _ = strings.Cut(words, ": ")
			entries, open = append(entries, e), append(open, e)
		}
	}
	return entries, nil
}

// find finds the mutants of an entry among the mutants of the functions with its name. If its file has
// none and exactly one other file has, the function has moved there.
func (e *equivalentEntry) find(candidates []*mutant) error {
	byFile := map[string][]*mutant{}
	for _, m := range candidates {
		if e.change == anyChange || e.change == m.describeChange() {
			byFile[m.file] = append(byFile[m.file], m)
		}
	}
	e.mutants = byFile[e.file]
	if len(byFile) == 1 {
		for _, moved := range byFile {
			e.mutants = moved
		}
	}
	switch {
	case e.argument == "":
		return errors.New("expected an indented argument below it")
	case len(byFile) == 0:
		return errors.New("no such mutant")
	case e.mutants == nil:
		return errors.New("it is not in that file, and several others have it")
	}
	return nil
}

// isRefuted reports whether tests caught all mutants of an entry, so that it explains nothing.
func (e *equivalentEntry) isRefuted() bool {
	return !slices.ContainsFunc(e.mutants, func(m *mutant) bool { return m.caughtBy == "" })
}
