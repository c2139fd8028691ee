package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/suggest"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
	"github.com/stalemate-io/stalemate/toys/processes"
)

// This file implements "compare --on sim". It simulates our two models of Kafka's control plane,
// push (ZooKeeper mode) and kraft, under each trouble and with many seeds.
//
// A trouble, which package toys calls a Family, is a schedule of faults that aims at one race. Some
// troubles switch off a guard, one of Kafka's protections against a race, to show what it prevents.
//
// The comparison has two outputs:
//
//   - Its Rows sum up the runs that the user requested. Only these runs are judged by the user's
//     requirements.
//   - Its table of troubles has a cell for each trouble and system. If a trouble switches a guard
//     off, a second cell shows the same runs with the guard on, for contrast.

// simulatedComparison is one such comparison. The embedded Survey runs the simulations in memory,
// so nothing is written to the store.
type simulatedComparison struct {
	toys.Survey
	// guardsOn is the value of --guards-on.
	guardsOn []string
	table    troubleTable
}

// run simulates all runs, prints the comparison and writes the requested reports. The error carries
// the exit code.
func (s *simulatedComparison) run(c *cobra.Command, asJSON bool) error {
	if s.Seeds < 1 {
		return fmt.Errorf("--seeds %d: expected at least 1", s.Seeds)
	}
	s.On = map[string][]string{} // the guards to switch on, by system
	for _, system := range s.Systems {
		if !slices.Contains(processes.Systems(), system) {
			return fmt.Errorf("unknown system %q; %s", system, suggest.Among(system, processes.Systems()))
		}
		s.On[system] = supportedGuards(system, s.guardsOn)
	}
	// policyCheck judges each run by the user's requirements, and sums up the answers.
	policyCheck, err := newCompared(c)
	if err != nil {
		return err
	}
	s.table.program = c.Root().Name()
	// Create the table's cells now, so that their order does not depend on which run ends first.
	for _, f := range s.Families {
		for _, system := range s.Systems {
			for _, t := range s.runsOf(f.Name, system, s.First) {
				s.table.cellOf(t)
			}
		}
	}
	// Simulate the requested runs. The survey calls Recorded after each one.
	s.Recorded = func(trouble, system string, seed uint64, o *toys.Outcome) {
		t := s.runsOf(trouble, system, seed)[0] // the run as requested
		race := s.recordOutcome(t, o)
		policyCheck.addSimulated(c.Context(), t, o, race)
	}
	start := time.Now()
	r, err := s.Run(c.Context())
	if err != nil {
		return &exitError{exitFailed, err}
	}
	fmt.Fprintf(c.ErrOrStderr(), "%.0f simulated seconds per second\n", r.Simulated/time.Since(start).Seconds())
	// Simulate the runs for the contrasting cells, and then print the results.
	if err := s.simulateWithAllGuards(c.Context()); err != nil {
		return &exitError{exitFailed, err}
	}
	r.Ruling = policyCheck.ruling(r.Rows)
	r.Troubles = s.table.cells()
	if err := s.printResult(c.OutOrStdout(), r, asJSON); err != nil {
		return &exitError{exitFailed, err}
	}
	// Each cell has one example run. Explaining an example means running it again, so do that only
	// for the cells whose explanation will be shown.
	cellsToExplain := slices.Clone(r.Troubles)
	wantsHTMLOrMarkdown := slices.ContainsFunc(reportsOf(c), func(t reportTarget) bool { return pageFormats[t.format] != nil })
	if !wantsHTMLOrMarkdown {
		// Only HTML and Markdown reports explain every cell. Other outputs explain only divergences.
		cellsToExplain = slices.DeleteFunc(cellsToExplain, func(cell reports.CompareCell) bool { return cell.Example.Verdict != checker.ClassDivergent })
	}
	if err := s.addExampleEpisodes(c.Context(), cellsToExplain); err != nil {
		fmt.Fprintln(c.ErrOrStderr(), "warning: the reports lack some stories:", err)
	}
	return finishComparison(c, r, asJSON)
}

// runsOf describes the one or two simulations of a trouble with this system and seed. The first is
// the run as requested. If that run has a guard off, the second is the same run with all guards on.
func (s *simulatedComparison) runsOf(trouble, system string, seed uint64) []troubleRun {
	all := troubleRuns(trouble, system, systems.Simulator, int64(seed), s.guardsOn)
	for i := range all {
		all[i].Load = s.Load
		all[i].Settle = s.Settle
	}
	return all
}

// recordOutcome adds a finished simulation to the table of troubles. Faults can miss the race that
// they aim at, so the result says whether the race really occurred. It is nil for a trouble that
// aims at no particular race, such as storm.
func (s *simulatedComparison) recordOutcome(t troubleRun, o *toys.Outcome) *checker.TestedTrouble {
	family := s.Families[slices.IndexFunc(s.Families, func(f toys.Family) bool { return f.Name == t.Trouble })]
	// Confirm looks for the race. addRun expects the result in the verdict, so put it into a copy.
	v := *o.Verdict
	v.Tested = &checker.Tested{Trouble: (*checker.TestedTrouble)(family.Confirm(o))}
	s.table.addRun(t, experiment.Result{Verdict: &v})
	return v.Tested.Trouble
}

// simulateWithAllGuards repeats the simulations that had a guard off, this time with the guard on.
// The results go only into the table of troubles. They are kept out of the comparison's Rows and
// Ruling, because pipelines rely on the same flags giving the same rows and exit code as in earlier
// releases.
func (s *simulatedComparison) simulateWithAllGuards(ctx context.Context) error {
	for _, system := range s.Systems {
		guarded := s.Survey
		guarded.Systems = []string{system}
		guarded.Families = nil
		for _, f := range s.Families {
			// With returns the trouble with the given guards on, and OffIn lists the guards still off.
			if off := f.With(s.guardsOn).OffIn(system); len(off) > 0 {
				guarded.Families = append(guarded.Families, f.With(off))
			}
		}
		guarded.Recorded = func(trouble, system string, seed uint64, o *toys.Outcome) {
			withAllGuards := s.runsOf(trouble, system, seed)[1]
			s.recordOutcome(withAllGuards, o)
		}
		if _, err := guarded.Run(ctx); err != nil {
			return err
		}
	}
	return nil
}

// addExampleEpisodes adds an episode, the description of what went wrong and why, to each cell's
// example run. The causes come from traces, which the survey does not keep. So each example is run
// again as a full experiment, in a temporary store.
//
// The field Example is a pointer, so the episodes also appear in the cells that the caller copied.
func (s *simulatedComparison) addExampleEpisodes(ctx context.Context, cells []reports.CompareCell) error {
	store, err := os.MkdirTemp("", "stalemate-compare-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(store)
	for _, c := range cells {
		all := s.runsOf(c.Trouble, c.System, uint64(c.Example.Seed))
		t := all[slices.IndexFunc(all, func(t troubleRun) bool { return slices.Equal(t.guardsOff, c.Off) })]
		t.Store = store
		r, err := experiment.Run(ctx, t.Experiment, experiment.Watch{})
		if err := cmp.Or(ctx.Err(), err); err != nil {
			return err
		}
		c.Example.Episode = bestBrokerEpisode(r.Verdict)
	}
	return nil
}

// describeTrouble returns the heading for a row's trouble, with the guards that were off.
func (s *simulatedComparison) describeTrouble(row reports.CompareRow) string {
	heading := row.Trouble
	if len(row.Off) > 0 {
		heading += " (without " + strings.Join(row.Off, ", ") + ")"
	}
	for _, f := range s.Families {
		// About describes what happens to push with the trouble's guards off, so it fits only that row.
		if f.Name == row.Trouble && row.System == "push" && slices.Equal(row.Off, f.Off) {
			heading += ": " + f.About
		}
	}
	return heading
}

func (s *simulatedComparison) printResult(w io.Writer, r *reports.Comparison, asJSON bool) error {
	if asJSON {
		return printJSON(w, r)
	}
	rows := slices.Clone(r.Rows)
	for i := range rows {
		rows[i].Trouble = s.describeTrouble(rows[i])
	}
	if err := reports.CompareBySystem(w, rows, textStyle(w)); err != nil {
		return err
	}
	fmt.Fprintf(w, "\nSeeds: %d from %d on. Simulated: %.0f seconds.\n", r.Seeds, r.First, r.Simulated)
	for _, i := range r.Invariants {
		fmt.Fprintln(w, "invariant broken:", i)
	}
	return nil
}
