package main

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestEachHardCaseGetsItsExitCode(t *testing.T) {
	t.Parallel()
	for _, row := range rowsOf(filepath.Join("testdata", "verdicts", "MANIFEST.tsv")) {
		args := append([]string{"check", row[0]}, strings.Fields(row[1])...)
		out, code := stalemate(t, "", args...)
		if !slices.Contains(strings.Fields(row[2]), strconv.Itoa(code)) || strings.Contains(out, "as a bug") {
			t.Errorf("%s %s: exit code %d, want %s (%s):\n%s", filepath.Base(row[0]), row[1], code, row[2], row[3], out)
		}
	}
}
