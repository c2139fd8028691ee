package comparecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file implements "compare --on sim". It simulates our two models of Kafka's control plane,
// push (ZooKeeper mode) and kraft, under each trouble and with many seeds.
//
// A trouble, which package toys calls a Family, is a schedule of faults that aims at one race. Some
// troubles switch off a guard, one of Kafka's protections against a race, to show what it prevents.
//
// The comparison has two outputs:
//
//   - Its Rows sum up the runs that the user requested. Only these runs are judged.
//   - Its table of troubles has a cell for each trouble and system. If a trouble switches a guard
//     off, a second cell shows the same runs with the guard on, for contrast.

// simulatedComparison compares systems in the simulator. It plans and judges each run as the command
// run does, but writes nothing to the store.
type simulatedComparison struct {
	systems      []string // empty for both models
	families     []toys.Family
	guardsOn     []string
	first        uint64 // seed
	seeds        int
	load, settle time.Duration
	workers      int

	table troubleTable
	// doubts has a note for each reason why runs are undecided.
	doubts map[verdicts.Code]string
}

// run simulates all runs, prints the comparison and writes the requested reports. The error carries
// the exit code.
func (s *simulatedComparison) run(c *cobra.Command, asJSON bool) error {
	s.table.program = c.Root().Name()
	s.doubts = map[verdicts.Code]string{}
	if len(s.systems) == 0 {
		s.systems = processes.Systems()
	}
	if err := s.validate(); err != nil {
		return err
	}
	// policyCheck sums up how the runs meet the user's requirements.
	policyCheck, err := newCompared(c)
	if err != nil {
		return err
	}
	r, err := s.simulateAll(c.Context(), policyCheck)
	if err != nil {
		return cli.ExitWith(cli.FailureCode(err), err)
	}
	// Each cell has one example run. Explaining an example means running it again, so do that only
	// for the cells whose explanation will be shown.
	cellsToExplain := slices.Clone(r.Troubles)
	wantsHTMLOrMarkdown := slices.ContainsFunc(cli.ReportsOf(c), func(t cli.ReportTarget) bool { return pageFormats[t.Format] != nil })
	if !wantsHTMLOrMarkdown {
		// Only HTML and Markdown reports explain every cell. Other outputs explain only divergences.
		cellsToExplain = slices.DeleteFunc(cellsToExplain, func(cell reports.CompareCell) bool { return cell.Example.Verdict != verdicts.ClassDivergent })
	}
	if err := s.addExampleEpisodes(c.Context(), cellsToExplain); err != nil {
		fmt.Fprintln(c.ErrOrStderr(), "warning: the reports lack some stories:", err)
	}
	lastLine := fmt.Sprintf("Seeds: %d from %d on. Simulated: %.0f seconds.", r.Seeds, r.First, r.Simulated)
	return finishComparison(c, r, asJSON, func(w io.Writer) error { return s.printPaths(w, r) }, lastLine)
}

// validate returns what is wrong with the flags that only compare has.
func (s *simulatedComparison) validate() error {
	if s.seeds < 1 {
		return fmt.Errorf("--seeds %d: expected at least 1", s.seeds)
	}
	for _, system := range s.systems {
		if !slices.Contains(processes.Systems(), system) {
			return fmt.Errorf("unknown system %q; %s", system, suggest.Among(system, processes.Systems()))
		}
	}
	return nil
}

// runsOf describes the one or two simulations of a trouble with this system and seed. The first is
// the run as requested. If that run has a guard off, the second is the same run with all guards on.
func (s *simulatedComparison) runsOf(trouble, system string, seed uint64) []troubleRun {
	all := troubleRuns(trouble, system, systems.Simulator, int64(seed), s.guardsOn)
	for i := range all {
		all[i].Load = s.load
		all[i].Settle = s.settle
	}
	return all
}

// plannedRuns returns all simulations of one seed, in the order of the table.
func (s *simulatedComparison) plannedRuns(seed uint64) (all []troubleRun) {
	for _, f := range s.families {
		for _, system := range s.systems {
			all = append(all, s.runsOf(f.Name, system, seed)...)
		}
	}
	return all
}

// simulateAll simulates and judges all runs, several at a time. The result does not depend on the
// order in which they end.
func (s *simulatedComparison) simulateAll(ctx context.Context, policyCheck *compared) (*reports.Comparison, error) {
	for _, t := range s.plannedRuns(s.first) {
		if err := t.Check(); err != nil {
			return nil, err
		}
		s.table.cellOf(t) // fixes the order of the table
	}
	result := &reports.Comparison{Seeds: s.seeds, First: s.first}
	var simulated time.Duration
	var mu sync.Mutex // guards these two, s and policyCheck
	simulate := func(ctx context.Context, t troubleRun) error {
		t.Required = policyCheck.options.Required()
		r, err := experiment.Simulate(ctx, t.Experiment)
		if err != nil {
			return fmt.Errorf("%s under %s, seed %d: %w", t.system(), t.Trouble, t.Seed, err)
		}
		var ruled judge.Result
		if !t.isGuardedTwin {
			ruled = judge.Rule(ctx, judge.OfUnstoredRun(r.Info, r.History), r.Verdict, policyCheck.options)
		}
		mu.Lock()
		defer mu.Unlock()
		s.table.addRun(t, r.Result)
		s.noteDoubts(t, r.Verdict)
		if t.isGuardedTwin {
			return nil
		}
		policyCheck.addSimulated(t.contender(), uint64(t.Seed), ruled)
		if r.Broken != nil {
			result.Invariants = append(result.Invariants, fmt.Sprintf("%s under %s, seed %d: %v", t.system(), t.Trouble, t.Seed, r.Broken))
		}
		result.Rows = addToRows(result.Rows, t.Trouble, t.System.Describe().Workloads[0].Paths, t, r.Result)
		simulated += r.Simulated
		return nil
	}
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(max(0, s.workers), runtime.GOMAXPROCS(0)))
	for n := 0; n < s.seeds && groupCtx.Err() == nil; n++ {
		for _, t := range s.plannedRuns(s.first + uint64(n)) {
			group.Go(func() error { return simulate(groupCtx, t) })
		}
	}
	if err := cmp.Or(group.Wait(), ctx.Err()); err != nil {
		return nil, err
	}
	result.Troubles = s.table.cells()
	result.Dirs = s.table.dirs()
	sortRowsLikeCells(result.Rows, result.Troubles)
	slices.Sort(result.Invariants)
	result.Notes = slices.Sorted(maps.Values(s.doubts))
	result.Simulated = simulated.Seconds()
	result.Ruling = policyCheck.ruling(result.Rows)
	return result, nil
}

// noteDoubts records why the read paths of a run are undecided. Of all notes with the same reason,
// it keeps the first in alphabetical order, which does not depend on the order of the runs.
func (s *simulatedComparison) noteDoubts(t troubleRun, v *verdicts.Verdict) {
	for _, path := range v.Paths {
		for _, doubt := range slices.Concat(v.Doubts, path.WhyUndecided()) {
			note := fmt.Sprintf("Some runs are undecided: %s. For example: %s", doubt.Text, t.command(s.table.program))
			s.doubts[doubt.Code] = min(note, cmp.Or(s.doubts[doubt.Code], note))
		}
	}
}

// sortRowsLikeCells puts rows in the order of the table's cells, and the rows of a cell in the order of their paths.
func sortRowsLikeCells(rows []reports.CompareRow, cells []reports.CompareCell) {
	position := func(row reports.CompareRow) int {
		return slices.IndexFunc(cells, func(c reports.CompareCell) bool { return c.Trouble == row.Trouble && c.System == row.System })
	}
	slices.SortFunc(rows, func(a, b reports.CompareRow) int {
		return cmp.Or(cmp.Compare(position(a), position(b)), cmp.Compare(a.Path, b.Path))
	})
}

// addExampleEpisodes adds an episode, the description of what went wrong and why, to each cell's
// example run. The causes come from traces, which Simulate does not keep. So each example is run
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
	for _, f := range s.families {
		// About describes what happens to push with the trouble's guards off, so it fits only that row.
		if f.Name == row.Trouble && row.System == "push" && slices.Equal(row.Off, f.Off) {
			heading += ": " + f.About
		}
	}
	return heading
}

func (s *simulatedComparison) printPaths(w io.Writer, r *reports.Comparison) error {
	rows := slices.Clone(r.Rows)
	for i := range rows {
		rows[i].Trouble = s.describeTrouble(rows[i])
	}
	return reports.CompareBySystem(w, rows, cli.TextStyle(w))
}
