package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/runs"
)

// readBaseline reads the verdicts that a new one is compared with. A run counts once, however many
// names it has. The new run is left out, because nothing is worse than itself.
func readBaseline(c *cobra.Command, names []string, newName string) ([]*checker.Verdict, error) {
	var members []string
	for _, name := range names {
		some, err := baselineMembers(name)
		if err != nil {
			return nil, &exitError{exitUsage, err}
		}
		members = append(members, some...)
	}
	var seen []string
	if len(names) > 1 || !slices.Equal(members, names) { // "diff RUN RUN" asks for just that
		seen = []string{canonicalPath(newName)}
	}
	var baseline []*checker.Verdict
	for _, name := range members {
		if slices.Contains(seen, canonicalPath(name)) {
			continue
		}
		seen = append(seen, canonicalPath(name))
		v, err := loadVerdict(c, name)
		if err != nil {
			return nil, err
		}
		baseline = append(baseline, v)
	}
	if len(baseline) == 0 {
		return nil, &exitError{exitUsage, errors.New("expected an older run in the baseline, found only the new one")}
	}
	return baseline, nil
}

// baselineMembers returns the runs and verdicts that a name stands for: itself, or those directly in it if
// it is a folder but not a run. A whole store is refused, because its runs are of different experiments.
func baselineMembers(name string) ([]string, error) {
	if !folders.IsFolder(name) || folders.IsRun(name) {
		return []string{name}, nil
	}
	entries, err := os.ReadDir(name)
	if err != nil {
		return nil, err
	}
	var members []string
	for _, e := range entries {
		path := filepath.Join(name, e.Name())
		verdict := filepath.Join(path, runs.VerdictFile)
		_, statErr := os.Stat(verdict)
		switch {
		case strings.HasPrefix(e.Name(), "."):
		case folders.IsRun(path):
			members = append(members, path)
		case statErr == nil:
			members = append(members, verdict)
		case folders.IsRun(filepath.Join(path, "latest")):
			return nil, fmt.Errorf("%s: expected the runs of one experiment, found a store; did you mean %s?", name, path)
		case strings.EqualFold(filepath.Ext(path), ".json"):
			members = append(members, path)
		}
	}
	if len(members) == 0 {
		return nil, fmt.Errorf("%s: expected a run, or a folder with runs or verdicts (*.json), found none", name)
	}
	return members, nil
}

// canonicalPath returns the same path for a run, its verdict and links to either.
func canonicalPath(name string) string {
	if path, err := filepath.Abs(name); err == nil {
		name = path
	}
	if path, err := filepath.EvalSymlinks(name); err == nil {
		name = path
	}
	if filepath.Base(name) == runs.VerdictFile {
		return filepath.Dir(name)
	}
	return name
}
