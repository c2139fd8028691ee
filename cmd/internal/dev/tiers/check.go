package main

import (
	"errors"
	"fmt"
	"go/build"
	"os"
	"path"
	"slices"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// errIfTestHasNoTier names each test that no step runs in full on linux/amd64, which is where all tiers run.
func errIfTestHasNoTier(tests []test, steps []step) error {
	platform := build.Default
	platform.GOOS = "linux"
	platform.GOARCH = "amd64"
	var problems []error
	for _, t := range tests {
		home := groupOf(t.needs)
		runsIt := func(s step) bool {
			return s.tests != nil && slices.Contains(s.tests.groups, home) && s.tests.covers(t, platform)
		}
		switch {
		case slices.Contains(t.needs, needs.Caller):
		case home == nil:
			problems = append(problems, fmt.Errorf("%s: no tier runs %s, because none provides %v together", t.file, t.name, t.needs))
		case !slices.ContainsFunc(steps, runsIt):
			problems = append(problems, fmt.Errorf("%s: no tier runs %s; check its build constraints, or add a step to cmd/internal/dev/tiers/steps.go", t.file, t.name))
		}
	}
	return errors.Join(problems...)
}

// covers reports whether the file of a test is in the suite's module and folder, and is built on a platform.
func (s suite) covers(t test, platform build.Context) bool {
	if moduleOf(t.dir) != path.Clean(s.module) || (s.dir != "" && s.dir != t.dir) {
		return false
	}
	platform.BuildTags = []string{s.tag}
	platform.CgoEnabled = false
	isBuilt, err := platform.MatchFile(t.dir, path.Base(t.file))
	return isBuilt || err != nil // go test reports the error
}

// moduleOf returns the closest folder with a go.mod.
func moduleOf(dir string) string {
	if _, err := os.Stat(path.Join(dir, "go.mod")); err == nil || dir == "." {
		return dir
	}
	return moduleOf(path.Dir(dir))
}
