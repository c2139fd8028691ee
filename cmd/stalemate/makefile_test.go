package main

import (
	"path/filepath"
	"regexp"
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

func TestMakeHelpExplainsEachTarget(t *testing.T) {
	t.Parallel()
	for _, rule := range regexp.MustCompile(`(?m)^[a-z-]+:[^=\n]*$`).FindAllString(makefiles(t), -1) {
		if !strings.Contains(rule, " ## ") {
			t.Errorf("%s: add \"## what it does\", which also makes it phony", rule)
		}
	}
}
