package checkcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file reads the baseline of "diff OLD... NEW": the earlier results that the new result is
// compared with.

// readBaseline returns the verdicts that the OLD arguments name or contain. A run counts once, even
// if it is named twice or through a link such as "latest".
//
// The new run is left out of the baseline, as in "diff store/etcd store/etcd/latest". Something
// counts as worse only if it is worse than in every old run, so a baseline that included the new
// run would hide every regression.
func readBaseline(c *cobra.Command, names []string, newName string) ([]*verdicts.Verdict, error) {
	var members []string
	for _, name := range names {
		some, err := baselineMembers(name)
		if err != nil {
			return nil, cli.ExitWith(cli.ExitUsage, err)
		}
		members = append(members, some...)
	}
	var seen []string // the canonical paths to skip
	// The new run is not skipped if the baseline is a single run or file, since "diff RUN RUN"
	// explicitly compares a run with itself.
	isSingleResult := len(names) <= 1 && slices.Equal(members, names)
	if !isSingleResult {
		seen = []string{canonicalPath(newName)}
	}
	var baseline []*verdicts.Verdict
	for _, name := range members {
		if slices.Contains(seen, canonicalPath(name)) {
			continue
		}
		seen = append(seen, canonicalPath(name))
		v, err := LoadVerdict(c, name)
		if err != nil {
			return nil, err
		}
		baseline = append(baseline, v)
	}
	if len(baseline) == 0 {
		return nil, cli.ExitWith(cli.ExitUsage, errors.New("expected an older run in the baseline, found only the new one"))
	}
	return baseline, nil
}

// baselineMembers returns the results that one OLD argument refers to. A file or a run is its own
// only member. For any other folder, the members are the runs, verdicts and JSON files directly in
// it. A whole store (the folder with a subfolder of runs for each experiment) is refused, because
// runs of different experiments are not comparable.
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
		case strings.HasPrefix(e.Name(), "."): // skip hidden files
		case folders.IsRun(path):
			members = append(members, path)
		case statErr == nil: // a folder in which only the verdict was kept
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

// canonicalPath returns the same absolute path for a run's folder, its verdict.json, and symbolic
// links to either.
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
