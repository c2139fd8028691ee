package main

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The manifest lists logs that were once misread, and controls for them. Each row has a file, its flags, the exit
// codes that are right, and what went wrong.
func TestLogsThatWereOnceMisread(t *testing.T) {
	t.Parallel()
	const folder = "testdata/reading"
	for _, row := range rowsOf(filepath.Join(folder, "MANIFEST.tsv")) {
		file, flags, rightCodes, mistake := row[0], row[1], row[2], row[3]
		t.Run(filepath.Base(file), func(t *testing.T) {
			args := append([]string{"check", file}, withFilesIn(folder, strings.Fields(flags))...)
			out, code := stalemate(t, "", args...)
			if !slices.Contains(strings.Fields(rightCodes), strconv.Itoa(code)) {
				t.Errorf("%s: exit code %d, want %s\n%s\n%.600s", args, code, rightCodes, mistake, out)
			}
		})
	}
}

// withFilesIn returns the arguments, with the folder before those that name one of its files.
func withFilesIn(folder string, args []string) (all []string) {
	for _, arg := range args {
		path := filepath.Join(folder, arg)
		if _, err := os.Stat(path); err == nil {
			arg = path
		}
		all = append(all, arg)
	}
	return all
}
