package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/formatstest"
)

// A testCase is one use of stalemate check.
type testCase struct {
	name string
	dir  string
	args []string
	text string // for standard input
	// right has the right exit codes. If it is nil, a release counts as right if it passes or fails the file.
	right []string
}

// isRight reports whether an exit code is an answer, and a right one. A refusal is no answer.
func (c *testCase) isRight(code int) bool {
	if c.right == nil {
		return code == 0 || code == 1
	}
	return code != 254 && slices.Contains(c.right, strconv.Itoa(code))
}

func generatedCases(n int) (cases []testCase) {
	for seed := range uint64(n) {
		c := formatstest.New(seed)
		right := "1"
		if c.Holds {
			right = "0"
		}
		cases = append(cases, testCase{name: fmt.Sprintf("formatstest.New(%d)", seed), args: []string{"-"}, text: c.Text, right: []string{right}})
	}
	return cases
}

// corpusCases returns the rows of the manifests in a folder and in those directly below it. The first
// column of a manifest has the file. Some go on with "flags" and "right exit codes".
func corpusCases(corpus string) (cases []testCase, err error) {
	manifests, err := filepath.Glob(filepath.Join(corpus, "*", "MANIFEST.tsv"))
	if err != nil || len(manifests) == 0 {
		return nil, err
	}
	for _, manifest := range append(manifests, filepath.Join(corpus, "MANIFEST.tsv")) {
		text, err := os.ReadFile(manifest)
		if err != nil {
			return nil, err
		}
		rows := strings.Split(strings.TrimSpace(string(text)), "\n")
		hasCodes := strings.HasPrefix(rows[0], "file\tflags\tright exit codes")
		for _, row := range rows[1:] {
			cells := strings.Split(row, "\t")
			c := testCase{dir: filepath.Dir(manifest), args: []string{cells[0]}}
			if hasCodes && len(cells) > 2 {
				c.args = append(c.args, strings.Fields(cells[1])...)
				c.right = strings.Fields(cells[2])
			}
			c.name = filepath.Join(c.dir, strings.Join(c.args, " "))
			cases = append(cases, c)
		}
	}
	return cases, nil
}
