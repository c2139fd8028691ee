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

// simulatedComparison runs the models in the simulator, and keeps no run.
type simulatedComparison struct {
	toys.Survey
	guardsOn []string
	table    troubleTable
}

func (s *simulatedComparison) run(c *cobra.Command, asJSON bool) error {
	if s.Seeds < 1 {
		return fmt.Errorf("--seeds %d: expected at least 1", s.Seeds)
	}
	s.On = map[string][]string{}
	for _, system := range s.Systems {
		if !slices.Contains(processes.Systems(), system) {
			return fmt.Errorf("unknown system %q; %s", system, suggest.Among(system, processes.Systems()))
		}
		s.On[system] = supportedGuards(system, s.guardsOn)
	}
	policyCheck, err := newCompared(c)
	if err != nil {
		return err
	}
	s.table.program = c.Root().Name()
	for _, f := range s.Families { // the order of the cells must not depend on which run ends first
		for _, system := range s.Systems {
			for _, t := range s.runsOf(f.Name, system, s.First) {
				s.table.cellOf(t)
			}
		}
	}
	s.Recorded = func(family, system string, seed uint64, o *toys.Outcome) {
		t := s.runsOf(family, system, seed)[0]
		moment := s.recordOutcome(t, o)
		policyCheck.addSimulated(c.Context(), t, o, moment)
	}
	start := time.Now()
	r, err := s.Run(c.Context())
	if err != nil {
		return &exitError{exitFailed, err}
	}
	fmt.Fprintf(c.ErrOrStderr(), "%.0f simulated seconds per second\n", r.Simulated/time.Since(start).Seconds())
	if err := s.simulateWithAllGuards(c.Context()); err != nil {
		return &exitError{exitFailed, err}
	}
	r.Ruling = policyCheck.ruling(r.Rows)
	r.Troubles = s.table.cells()
	if err := s.printResult(c.OutOrStdout(), r, asJSON); err != nil {
		return &exitError{exitFailed, err}
	}
	cellsToExplain := slices.Clone(r.Troubles)
	if !slices.ContainsFunc(reportsOf(c), func(t reportTarget) bool { return pageFormats[t.format] != nil }) {
		// The terminal and JUnit tell only the divergences.
		cellsToExplain = slices.DeleteFunc(cellsToExplain, func(cell reports.CompareCell) bool { return cell.Example.Verdict != checker.ClassDivergent })
	}
	if err := s.addExampleEpisodes(c.Context(), cellsToExplain); err != nil {
		fmt.Fprintln(c.ErrOrStderr(), "warning: the reports lack some stories:", err)
	}
	return finishComparison(c, r, asJSON)
}

// runsOf is troubleRuns with the times of the survey.
func (s *simulatedComparison) runsOf(trouble, system string, seed uint64) []troubleRun {
	all := troubleRuns(trouble, system, systems.Simulator, int64(seed), s.guardsOn)
	for i := range all {
		all[i].Load = s.Load
		all[i].Settle = s.Settle
	}
	return all
}

// recordOutcome confirms the moment of a trial, and adds it to the table. It returns nil for a trouble without a moment.
func (s *simulatedComparison) recordOutcome(t troubleRun, o *toys.Outcome) *checker.TestedTrouble {
	family := s.Families[slices.IndexFunc(s.Families, func(f toys.Family) bool { return f.Name == t.Trouble })]
	v := *o.Verdict
	v.Tested = &checker.Tested{Trouble: (*checker.TestedTrouble)(family.Confirm(o))}
	s.table.addRun(t, experiment.Result{Verdict: &v})
	return v.Tested.Trouble
}

// simulateWithAllGuards simulates with all guards what has run without one. These runs are only in the table of troubles: pipelines rely on
// the rows and the ruling that the same flags have always given.
func (s *simulatedComparison) simulateWithAllGuards(ctx context.Context) error {
	for _, system := range s.Systems {
		guarded := s.Survey
		guarded.Systems = []string{system}
		guarded.Families = nil
		for _, f := range s.Families {
			if off := f.With(s.guardsOn).OffIn(system); len(off) > 0 {
				guarded.Families = append(guarded.Families, f.With(off))
			}
		}
		guarded.Recorded = func(family, system string, seed uint64, o *toys.Outcome) {
			s.recordOutcome(s.runsOf(family, system, seed)[1], o)
		}
		if _, err := guarded.Run(ctx); err != nil {
			return err
		}
	}
	return nil
}

// addExampleEpisodes repeats each example as its command would, since a survey keeps no traces from which to tell causes.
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
		// About tells what happens to push if the trouble's guard is off.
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
