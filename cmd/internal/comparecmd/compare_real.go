package comparecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Settings that are the same for all systems of a comparison: a fault lasts longer
// than any of them tolerates silence, and each system is left alone for the same time
// before and after it.
const (
	comparedPatience = 3 * time.Second
	comparedFor      = 4500 * time.Millisecond
	comparedHealthy  = 1500 * time.Millisecond
	comparedSettle   = 8 * time.Second
)

// The faults of a comparison. Links between containers can only be cut.
const (
	comparedCuts   = "pause-leader,kill-leader,isolate-leader"
	comparedFaults = comparedCuts + ",slow-link"
)

// realComparison runs systems as processes or in containers, one after the other,
// under the same schedule of faults, or under the same troubles.
type realComparison struct {
	on      string
	systems []string // empty for all that can run here
	first   int64    // seed
	seeds   int
	faults  string
	store   string
	// troubles, if there are any, take the place of faults.
	troubles []string
	guardsOn []string

	table   troubleTable
	asked   *compared
	report  *cli.Progress
	skipped []reports.CompareMissing
}

func (l *realComparison) bind(f *pflag.FlagSet) {
	f.StringVar(&l.faults, "faults", comparedFaults, `faults to inject into real nodes; see "stalemate help faults"; --on docker leaves slow-link out of the default`)
	f.StringVar(&l.store, "store", "store", "`folder` in which real runs are kept")
	cli.SetFlagGroup(f, systems.GroupFaults, "faults")
	cli.SetFlagGroup(f, cli.GroupOutput, "store")
	cli.OnlyWith(f, "--on local or --on docker", "trouble", "faults")
	cli.OnlyWith(f, "--on local or --on docker", "", "store")
	cli.OnlyWith(f, "--on sim", "", "time", "settle", "workers")
}

func (l *realComparison) run(c *cobra.Command, asJSON bool) error {
	l.report = cli.NewProgress(c.ErrOrStderr())
	l.report.Transient = l.report.Terminal // a pipeline's log should show that minutes of runs make progress
	defer l.report.End()
	if l.seeds < 1 {
		return fmt.Errorf("--seeds %d: expected at least 1", l.seeds)
	}
	l.table.program = c.Root().Name()
	plan := l.planFaults
	if len(l.troubles) > 0 {
		plan = l.planTroubles
	}
	all, err := plan(c.Context())
	if err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	if l.asked, err = newCompared(c); err != nil {
		return err
	}
	began := time.Now()
	result := l.survey(c, all)
	l.report.End()
	return finishComparison(c, result, asJSON, func(w io.Writer) error { return l.printPaths(w, result) }, l.describeRuns(result, time.Since(began)))
}

// planFaults returns the experiment on each system. They do not differ in anything
// else.
func (l *realComparison) planFaults(ctx context.Context) (all []troubleRun, err error) {
	faults, err := nemesis.Parse(l.faults, nemesis.Settings{})
	if err != nil {
		return nil, err
	}
	if len(faults) == 0 {
		return nil, errors.New("--faults: expected at least one fault")
	}
	chosen, err := l.chosen(ctx)
	for _, s := range chosen {
		s.Bear(comparedPatience)
		enableGuards(s, l.guardsOn)
		x := experiment.New(s)
		x.Workload = cmp.Or(s.Describe().Workloads[0].Extends, x.Workload) // more clients could mean more faults
		x.Name, x.Store, x.Place = "compare-"+s.Describe().Name, l.store, systems.Place(l.on)
		x.Faults, x.FaultFor, x.Healthy, x.FaultEvery = l.faults, comparedFor, comparedHealthy, comparedFor+2*comparedHealthy
		x.Load, x.Settle = time.Duration(len(faults))*x.FaultEvery, comparedSettle
		switch refused := x.Check(); {
		case refused == nil:
			all = append(all, troubleRun{Experiment: x})
		case len(l.systems) == 0:
			l.skip(s.Describe().Name, refused)
		default:
			err = errors.Join(err, fmt.Errorf("%s: %w", s.Describe().Name, refused))
		}
	}
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("no system can run --on %s here", l.on)
		for _, skipped := range l.skipped {
			err = errors.Join(err, fmt.Errorf("%s: %s", skipped.System, skipped.Error))
		}
	}
	return all, err
}

// skip records why a system that the user did not name is left out.
func (l *realComparison) skip(system string, why error) {
	if errors.Is(why, systems.ErrToFetch) {
		why = errors.New("the engine does not have its image, which is pulled only if --systems names the system")
	}
	l.report.Step("skipping %s: %v", system, why)
	l.skipped = append(l.skipped, reports.CompareMissing{System: system, Error: why.Error()})
}

// comparedSystems lists the systems that stalemate can start in a place.
func comparedSystems(p systems.Place) (names []string) {
	for _, s := range experiment.Systems() {
		if d := s.Describe(); slices.Contains(d.Places, p) {
			names = append(names, d.Name)
		}
	}
	return names
}

// chosen returns the systems that were named, or all for which nothing is missing here.
func (l *realComparison) chosen(ctx context.Context) (chosen []systems.System, err error) {
	names := comparedSystems(systems.Place(l.on))
	for _, name := range l.systems {
		if !slices.Contains(names, name) {
			return nil, fmt.Errorf("no system %q --on %s: %s", name, l.on, suggest.Among(name, names))
		}
	}
	for _, name := range names {
		s := experiment.Named(name)
		if slices.Contains(l.systems, name) || (len(l.systems) == 0 && l.isUsual(ctx, s)) {
			chosen = append(chosen, s)
		}
	}
	return chosen, nil
}

// isUsual reports whether a system is compared without being named.
func (l *realComparison) isUsual(ctx context.Context, s systems.System) bool {
	place := systems.Place(l.on)
	if len(l.troubles) > 0 {
		if _, isModel := s.(*toys.System); isModel {
			return true // a pipeline must not pass because ZooKeeper is missing
		}
		if s.Shape(place).Updates.By == "" {
			return false
		}
	}
	err := s.Find(ctx, place, systems.NoHardware)
	if err != nil {
		l.skip(s.Describe().Name, err)
	}
	return err == nil
}

// survey runs every system with every seed. It goes on after a run that fails, and returns
// what it has if it is interrupted.
func (l *realComparison) survey(c *cobra.Command, all []troubleRun) *reports.Comparison {
	ctx := c.Context()
	result := &reports.Comparison{Seeds: l.seeds, First: uint64(l.first), Skipped: l.skipped}
	rows := make([][]reports.CompareRow, len(all))
	for n := range l.seeds * len(all) {
		i := n % len(all)
		x := all[i]
		x.Seed = l.first + int64(n/len(all))
		x.Required = l.asked.options.Required()
		r, err := runcmd.Conduct(ctx, l.report, x.Experiment)
		interrupted := ctx.Err() != nil
		if interrupted {
			err = errors.New("interrupted; no further run was started")
		}
		if err == nil {
			result.Notes = append(result.Notes, l.judge(c, x, r)...)
			if !x.isGuardedTwin {
				rows[i] = l.add(rows[i], x, r)
			}
			continue
		}
		l.report.Step("%s failed: %v", x.system(), err)
		failed := reports.CompareMissing{System: x.system(), WithoutGuard: len(x.guardsOff) > 0, Seed: new(uint64(x.Seed)), Error: err.Error()}
		if len(l.troubles) > 0 {
			failed.Trouble = x.Trouble
		}
		result.Failed = append(result.Failed, failed)
		if interrupted {
			break
		}
	}
	result.Rows = slices.Concat(rows...)
	result.Troubles = l.table.cells()
	result.Dirs = l.table.dirs()
	result.Ruling = l.asked.ruling(result.Rows)
	if r := result.Ruling; r.Answer == verdicts.Holds && len(result.Failed) > 0 {
		r.Answer, r.Notes = verdicts.Undecided, append(r.Notes, "runs that failed could not be judged")
	}
	return result
}

// contender returns what a run counts for.
func (l *realComparison) contender(t troubleRun) contender {
	if len(l.troubles) > 0 {
		return t.contender()
	}
	return contender{trouble: l.faults, system: t.system()}
}

// judge compares a run with what is required. That of a trouble also gets its place in the table, and its own page.
func (l *realComparison) judge(c *cobra.Command, t troubleRun, r experiment.Result) (notes []string) {
	ruled := judge.Rule(c.Context(), judge.OfRun(r.Run), r.Verdict, l.asked.options)
	l.asked.add(l.contender(t), uint64(t.Seed), ruled.Ruling)
	if len(l.troubles) > 0 {
		l.table.addRun(t, r)
		cli.LeavePage(c, cli.ReportedRun(ruled), true)
		return notesOnOtherDivergentPaths(t, r)
	}
	for _, gap := range l.gaps(r.Verdict.Tested) {
		notes = append(notes, fmt.Sprintf("%s, seed %d: %s", t.system(), t.Seed, gap))
	}
	return notes
}

// gaps says where a run fell short of the faults in the table's header.
func (l *realComparison) gaps(tested *verdicts.Tested) (gaps []string) {
	if tested == nil {
		return nil
	}
	faults, _ := nemesis.Parse(l.faults, nemesis.Settings{}) // planFaults has checked them
	for _, f := range faults {
		switch i := slices.IndexFunc(tested.Faults, func(t verdicts.TestedFault) bool { return t.Name == f.Name() }); {
		case i < 0:
			gaps = append(gaps, f.Name()+" was not injected before the run ended")
		case !tested.Faults[i].TookEffect:
			gaps = append(gaps, f.Name()+" had no effect: "+tested.Faults[i].Why)
		}
	}
	return gaps
}

// add adds a run to the rows of its system.
func (l *realComparison) add(rows []reports.CompareRow, t troubleRun, r experiment.Result) []reports.CompareRow {
	d := t.System.Describe()
	paths := d.Workloads[0].Paths
	for _, w := range d.Workloads {
		if len(l.troubles) > 0 && w.Name == toys.Leadership {
			paths = w.Paths
		}
	}
	return addToRows(rows, l.contender(t).trouble, paths, t, r)
}

// addToRows counts a run in the row of each of its read paths. trouble names the rows.
func addToRows(rows []reports.CompareRow, trouble string, paths []systems.Path, t troubleRun, r experiment.Result) []reports.CompareRow {
	system := t.system()
	for _, path := range paths {
		p := comparedVerdict(r.Verdict, path.Name, len(paths) == 1)
		if p == nil {
			continue
		}
		i := slices.IndexFunc(rows, func(r reports.CompareRow) bool {
			return r.Trouble == trouble && r.System == system && r.Path == path.Name
		})
		if i < 0 {
			i = len(rows)
			rows = append(rows, reports.CompareRow{Trouble: trouble, System: system, Off: t.guardsOff, Path: path.Name, Promise: p.Promise})
		}
		rows[i].Add(uint64(t.Seed), p)
		rows[i].AddOffsets(r.OffsetsBehind)
	}
	return rows
}

// comparedVerdict returns the verdict on a path that counts, nil if there is none.
// What is undecided from what clients saw may be decided by the system's own log. If
// the path is the only one, the verdict has no separate entry for it.
func comparedVerdict(v *verdicts.Verdict, path string, alone bool) *verdicts.PathResult {
	of := func(v *verdicts.HistoryResult) *verdicts.PathResult {
		if alone {
			return &v.PathResult
		}
		return v.Paths[path]
	}
	p := of(&v.HistoryResult)
	if p == nil || p.Class != verdicts.ClassUndecided || v.WithLog == nil || v.WithLog.Judgement == nil {
		return p
	}
	return cmp.Or(of(v.WithLog.Judgement), p)
}

// printPaths prints the read paths under each trouble, below its title and the guards that were off.
func (l *realComparison) printPaths(w io.Writer, r *reports.Comparison) error {
	without := map[string]string{}
	for _, row := range r.Rows {
		if len(row.Off) > 0 {
			without[row.Trouble] = " (" + row.System + " without " + strings.Join(row.Off, ", ") + ")"
		}
	}
	rows := slices.Clone(r.Rows)
	for i, row := range rows {
		title := row.Trouble
		if len(l.troubles) == 0 {
			title = strings.ReplaceAll(l.faults, ",", ", ") + ": each for " + comparedFor.String() + ", in one order for all"
		}
		rows[i].Trouble = title + without[row.Trouble]
	}
	return reports.Compare(w, rows, cli.TextStyle(w))
}

func (l *realComparison) describeRuns(r *reports.Comparison, took time.Duration) string {
	times := "one run"
	if r.Seeds > 1 {
		times = fmt.Sprint(r.Seeds, " runs")
	}
	as := "as processes on this machine"
	if l.on == string(systems.Containers) {
		as = "in containers"
	}
	return fmt.Sprintf("%s of each system %s, seeds from %d, in %v; kept in %s/compare-*.",
		times, as, r.First, took.Round(time.Second), l.store)
}
