package main

import (
	"fmt"
	"io"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
)

// A change is a difference from a release that needs a fix, or an entry in corrections.txt.
type change struct {
	caseName string
	// what is "exit code 0 became 2" or "lost field incident.proof".
	what string
}

// A comparison has the differences between a release and this source.
type comparison struct {
	release release
	changes []change
	// sameCodes counts the cases with the same exit code, and improvedCodes the cases with a better one.
	sameCodes, improvedCodes int
	// fieldsSkipped counts the cases whose fields were not compared, because a search may have hit a limit.
	fieldsSkipped int
}

// compareResults compares the results of a release with the current ones. Both are keyed by the name of the case.
func compareResults(r release, cases []testCase, released, current map[string]result) comparison {
	c := comparison{release: r}
	for _, tc := range cases {
		before, after := released[tc.name], current[tc.name]
		switch {
		case tc.kind == simulatedRun && !isVerdict(before.exitCode) && !isVerdict(after.exitCode):
			// Otherwise a mistake in the arguments would pass as "nothing has changed".
			c.add(tc, fmt.Sprintf("no verdict, but exit code %d", after.exitCode))
		case before.exitCode == after.exitCode:
			c.sameCodes++
			c.compareFields(tc, before, after)
		case isImprovement(tc, before.exitCode, after.exitCode):
			c.improvedCodes++
		case tc.kind == simulatedRun || tc.isRight(before.exitCode):
			c.add(tc, fmt.Sprintf("exit code %d became %d", before.exitCode, after.exitCode))
		}
	}
	return c
}

func (c *comparison) add(tc testCase, what string) {
	c.changes = append(c.changes, change{caseName: tc.name, what: what})
}

// compareFields is only for results with the same exit code. Another answer has other fields: a pass has no proof.
func (c *comparison) compareFields(tc testCase, before, after result) {
	// Generated files test the readers, and their results are all alike.
	if c.release.corpusCodesOnly || tc.kind == generatedFile {
		return
	}
	if before.mayBeIncomplete || after.mayBeIncomplete {
		c.fieldsSkipped++
		return
	}
	for _, path := range lostFields(fieldsOf(before.output), fieldsOf(after.output)) {
		c.add(tc, "lost field "+path)
	}
}

func isVerdict(exitCode int) bool {
	return exitCode == cli.ExitHolds || exitCode == cli.ExitViolated || exitCode == cli.ExitUndecided
}

// isImprovement reports whether a different exit code is known to be better, and so needs no entry in corrections.txt.
func isImprovement(tc testCase, before, after int) bool {
	if tc.kind == simulatedRun {
		// Nothing records the right answer of a run. But a release may not have had its trouble or condition yet.
		return before == cli.ExitUsage
	}
	if !tc.isRight(after) {
		return false
	}
	// A manifest may accept undecided beside the true answer, which is better.
	isNowDecided := before == cli.ExitUndecided && (after == cli.ExitHolds || after == cli.ExitViolated)
	return isNowDecided || !tc.isRight(before)
}

// printReport prints the changes that no correction explains, and a summary. If all cases were compared, it also prints
// the lines of corrections that are no longer needed. It returns the number of problems.
func (c *comparison) printReport(out io.Writer, corrections []correction, isComplete bool) (problems int) {
	unexplained := unexplainedChanges(c.release, c.changes, corrections)
	for _, change := range unexplained {
		fmt.Fprintf(out, "since %s: %s: %s\n", c.release.name, change.caseName, change.what)
	}
	var unused []pattern
	if isComplete {
		unused = unusedPatterns(c.release, c.changes, corrections)
	}
	for _, p := range unused {
		fmt.Fprintf(out, "%s:%d: %q matches no change since %s. Remove it.\n", correctionsFile, p.line, p.text, c.release.name)
	}
	fmt.Fprintf(out, "%s: %d exit codes are the same, and %d are better. %d changes have a reason, and %d have none.\n",
		c.release.name, c.sameCodes, c.improvedCodes, len(c.changes)-len(unexplained), len(unexplained))
	if c.fieldsSkipped > 0 {
		fmt.Fprintf(out, "%s: the fields of %d results were not compared, because a search may have hit a limit.\n",
			c.release.name, c.fieldsSkipped)
	}
	return len(unexplained) + len(unused)
}
