package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/formatstest"
)

// A caseKind says where a case comes from, which decides how it is run.
type caseKind int

const (
	corpusRow     caseKind = iota // stalemate check on a row of a manifest
	generatedFile                 // stalemate check on standard input
	simulatedRun                  // stalemate run in the simulator
)

// A testCase is one call of stalemate.
type testCase struct {
	kind caseKind
	// name identifies the case in the output.
	name string
	// args follow the command check or run. The first is the file or the system.
	args []string
	// dir is the path of the directory with a corpus row's manifest.
	dir string
	// folder names the folder directly below the corpus that has the row's file, such as kafka-logs.
	folder string
	stdin  string
}

func describeCases(cases []testCase) string {
	counts := map[caseKind]int{}
	for _, c := range cases {
		counts[c.kind]++
	}
	return fmt.Sprintf("%d rows of the corpus, %d simulated runs and %d generated files",
		counts[corpusRow], counts[simulatedRun], counts[generatedFile])
}

func generatedCases(n int) (cases []testCase) {
	for seed := range uint64(n) {
		cases = append(cases, testCase{
			kind:  generatedFile,
			name:  fmt.Sprintf("formatstest.New(%d)", seed),
			args:  []string{"-"},
			stdin: formatstest.New(seed).Text,
		})
	}
	return cases
}

// simulatedSeeds is the number of seeds that the full comparison tries.
const simulatedSeeds = 3

var (
	simulatedSystems  = []string{"push", "kraft"}
	simulatedTroubles = []string{
		"storm", "write-then-crash", "lost-push", "reordered-push", "failover-skew", "zombie-controller", "cut-off-leader",
	}
)

// simulatedCases returns a run of each system with each trouble and each seed from 1 to seeds, once without
// --fail-on and once under each condition.
func simulatedCases(seeds int) (cases []testCase) {
	for seed := 1; seed <= seeds; seed++ {
		for _, system := range simulatedSystems {
			for _, trouble := range simulatedTroubles {
				line := fmt.Sprintf("%s --trouble %s --seed %d", system, trouble, seed)
				cases = append(cases, simulatedCase(line))
				for _, condition := range policy.Conditions() {
					cases = append(cases, simulatedCase(line+" --fail-on "+string(condition)))
				}
			}
		}
	}
	return cases
}

func simulatedCase(line string) testCase {
	return testCase{kind: simulatedRun, name: "run " + line, args: strings.Fields(line)}
}

// corpusCases returns the rows of the manifests in a folder and in the folders directly below it. The first
// column of a manifest has the file. Some go on with "flags" and "right exit codes".
func corpusCases(corpus string) (cases []testCase, err error) {
	manifests, err := fs.Glob(os.DirFS(corpus), "*/MANIFEST.tsv")
	if err != nil || len(manifests) == 0 {
		return nil, err
	}
	for _, manifest := range append(manifests, "MANIFEST.tsv") {
		text, err := os.ReadFile(filepath.Join(corpus, manifest))
		if err != nil {
			return nil, err
		}
		relativeDir := filepath.Dir(manifest)
		rows := strings.Split(strings.TrimSpace(string(text)), "\n")
		hasFlags := strings.HasPrefix(rows[0], "file\tflags\tright exit codes")
		for _, row := range rows[1:] {
			cells := strings.Split(row, "\t")
			c := testCase{kind: corpusRow, dir: filepath.Join(corpus, relativeDir), args: []string{cells[0]}}
			if hasFlags && len(cells) > 2 {
				c.args = append(c.args, strings.Fields(cells[1])...)
			}
			file := filepath.ToSlash(filepath.Join(relativeDir, cells[0]))
			c.folder, _, _ = strings.Cut(file, "/")
			c.name = strings.Join(slices.Concat([]string{"check", file}, c.args[1:]), " ")
			cases = append(cases, c)
		}
	}
	return cases, nil
}
