package main

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// section is what was seen of a system, a table for each of its settings.
type section struct {
	Heading string
	Tables  []table
}

type table struct {
	Command string
	Faults  []string
	Rows    []row
}

// row is a way to read, or what became of acknowledged writes.
type row struct {
	documentedGuarantee
	Cells []cell
}

// cell sums up the runs of one row under one fault.
type cell struct {
	// Class is the worst of the runs' verdicts; of acknowledged writes it is divergent where
	// some were lost.
	Class   verdicts.Class
	Text    string
	Command string
}

const notRun = "not run"

func buildSections(done tallies) (all []section) {
	for _, s := range systems {
		one := section{Heading: s.headingWithVersions(done)}
		for _, settings := range s.settings {
			t := table{Command: s.newTrial(settings, "isolate-leader").commandLine() + " --seed 1", Faults: s.faultColumns()}
			for _, c := range s.claims {
				r := row{documentedGuarantee: c}
				for _, fault := range t.Faults {
					trial := s.newTrial(settings, fault)
					class, text := c.describeRuns(done.forTrial(trial))
					r.Cells = append(r.Cells, cell{class, text, trial.commandLine() + " --seed 1"})
				}
				t.Rows = append(t.Rows, r)
			}
			one.Tables = append(one.Tables, t)
		}
		all = append(all, one)
	}
	return all
}

// sumRuns sums up every run of a system with some faults and settings.
func (s system) sumRuns(done tallies, faults []string, settings ...string) (sum tally) {
	for _, one := range settings {
		for _, fault := range faults {
			sum = sum.plus(done.forTrial(s.newTrial(one, fault)))
		}
	}
	return sum
}

// headingWithVersions names a system and the versions that ran.
func (s system) headingWithVersions(done tallies) string {
	return strings.TrimSpace(s.title + " " + strings.Join(s.sumRuns(done, s.faultColumns(), s.settings...).Versions, ", "))
}

// describeRuns tells what runs showed of a claim, and how bad that is.
func (c documentedGuarantee) describeRuns(runs tally) (verdicts.Class, string) {
	if c.Path == writes {
		switch {
		case runs.Acknowledged == 0:
			return "", notRun
		case runs.Lost > 0:
			return verdicts.ClassDivergent, "some lost"
		}
		return verdicts.ClassLinearizable, "none lost"
	}
	path, ok := runs.Paths[c.Path]
	if !ok {
		return "", notRun
	}
	text := fmt.Sprintf("%s %d/%d", strings.ReplaceAll(string(path.Class), "-", " "), path.Runs, len(runs.Seeds))
	if path.Back > 0 {
		text += "; goes back"
	}
	return path.Class, text
}
