package main

import (
	"errors"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// makefiles returns the text of the Makefile and of the files that it includes.
func makefiles(t *testing.T) string {
	t.Helper()
	included, err := filepath.Glob("../../make/*.mk")
	if err != nil || len(included) == 0 {
		t.Fatalf("found no included files: %v", err)
	}
	text := fileIn(t, "../..", "Makefile")
	for _, file := range included {
		text += fileIn(t, ".", file)
	}
	return text
}

func TestEachTargetOfMakeIsExplained(t *testing.T) {
	t.Parallel()
	for _, rule := range regexp.MustCompile(`(?m)^[a-z-]+:[^=\n]*$`).FindAllString(makefiles(t), -1) {
		if !strings.Contains(rule, " ## ") {
			t.Errorf("%s: add \"## what it does\", which also makes it phony", rule)
		}
	}
}

func TestMakeHelpFitsOnAScreen(t *testing.T) {
	t.Parallel()
	const maxLines, maxColumns = 24, 100
	out, err := exec.CommandContext(t.Context(), "make", "--no-print-directory", "-C", root, "help").Output()
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip(err)
	}
	lines := strings.Split(string(out), "\n")
	isTooLong := func(line string) bool { return len(line) > maxColumns }
	if err != nil || !strings.Contains(string(out), "test-long") || len(lines) > maxLines || slices.ContainsFunc(lines, isTooLong) {
		t.Errorf("want at most %d lines of %d columns, got %v:\n%s", maxLines, maxColumns, err, out)
	}
}
