package comparecmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func NewDemo() *cobra.Command {
	var (
		store, on string
		seed      int64
	)
	c := &cobra.Command{
		Use:   "demo [SCENE...]",
		Short: "Show a stale leader in ZooKeeper, and what KRaft fixed in Kafka",
		Long: `demo runs prepared experiments, called scenes, and explains what they show.

The default scene is stale-leaders, and takes about a minute. It partitions the
leader of a real ZooKeeper, which then serves stale reads. Next, a late update
reaches a broker in each of two toys, which are small control planes that work
like Kafka's: push diverges, and kraft only lags. A table has this and five
simulated races, which "stalemate help troubles" explains. Their stories are
saved as troubles.html below --store, and --report writes that page to another
file.

The other scenes are:

  divergence      five ways in which metadata diverges with ZooKeeper, and not
                  with KRaft; simulated, in a few seconds
  kafka           real Kafka in both modes, when metadata reaches a broker late
  kraft           a stale leader in the toy kraft; needs no server
  slow-follower   a ZooKeeper follower with a slow link to its leader
  paused-leader   a ZooKeeper leader that is paused and resumed
  cut-off-leader  a ZooKeeper leader that is cut off, with a short tick
  postgres        a healthy standby that shows commits in another order

Each experiment is saved as a run below --store, so you can check it again:

  stalemate check store/demo-zookeeper/latest`,
		Example: `  stalemate demo --report html=troubles.html

  # With ZooKeeper a broker goes back to an old leader. With KRaft it only lags.
  stalemate doctor --get kafka
  stalemate demo kafka

  # The same in containers. Use this outside Linux.
  stalemate demo kafka --on docker`,
		ValidArgs: SceneNames(),
		Args:      cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, names []string) error {
			d := demo{c: c, store: store, seed: seed, place: systems.Place(on), report: cli.NewProgress(c.ErrOrStderr())}
			d.report.Transient = true
			d.table.program = os.Args[0]
			return d.run(c.Context(), names)
		},
	}
	c.Flags().StringVar(&on, "on", "local", "where to run: local (processes on this machine) or docker (containers)")
	c.Flags().StringVar(&store, "store", "store", "folder in which runs are kept")
	c.Flags().Int64Var(&seed, "seed", 1, "seed for operations, keys, and the times and targets of faults; without it, divergence has a seed for each row")
	c.Flags().Var(&cli.ReportTargets{}, "report", "page of the troubles to write, such as html=troubles.html; repeatable; formats: html, markdown")
	return c
}

// demo is one run of the demo.
type demo struct {
	c      *cobra.Command
	store  string
	seed   int64
	place  systems.Place
	report *cli.Progress
	// staleLeaders are the runs in which a deposed leader was shown to serve stale reads.
	staleLeaders []reports.StaleLeaderRun

	mu      sync.Mutex // for the rest, while runs overlap
	missing []string
	notes   []string
	table   troubleTable
	runs    []*runs.Run
}

// miss records why the demo fails.
func (d *demo) miss(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.missing = append(d.missing, text)
}

// note records what a reader of the table of troubles should know.
func (d *demo) note(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.notes = xslices.AppendNew(d.notes, text)
}

// keep records a run of the demo. It is nil if the run did not begin.
func (d *demo) keep(run *runs.Run) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if run != nil {
		d.runs = append(d.runs, run)
	}
}

// SceneNames lists the names of scenes, and then the default one.
func SceneNames() (names []string) {
	names = xslices.ConvertAll(scenes(), func(s scene) string { return strings.TrimPrefix(s.name, "demo-") })
	return append(names, divergenceScene, kafkaScene, kraftScene, leadersScene)
}

// run plays the named scenes. It fails if they did not show what they should.
func (d *demo) run(ctx context.Context, names []string) error {
	if d.place != systems.Processes && d.place != systems.Containers {
		return cli.ExitWith(cli.ExitUsage, fmt.Errorf("--on %s: %s", d.place, suggest.Among(string(d.place), []systems.Place{systems.Processes, systems.Containers})))
	}
	for _, name := range names {
		if !slices.Contains(SceneNames(), name) {
			return cli.ExitWith(cli.ExitUsage, fmt.Errorf("no scene %q: %s", name, suggest.Among(name, SceneNames())))
		}
		if name == divergenceScene && d.place != systems.Processes {
			return cli.ExitWith(cli.ExitUsage, errors.New("the scene divergence is simulated, so it cannot run with --on docker"))
		}
	}
	if len(names) == 0 {
		names = []string{leadersScene}
	}
	if err := d.validateReportFlags(names); err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	for i, name := range names {
		var err error
		switch name {
		case leadersScene:
			err = d.runLeadersScene(ctx)
		case divergenceScene:
			err = d.runDivergenceScene(ctx)
		case kraftScene:
			err = d.runKraftScene(ctx)
		case kafkaScene:
			err = d.runKafkaScene(ctx)
		default:
			err = d.play(ctx, i+1, scenes()[slices.Index(SceneNames(), name)])
		}
		if err != nil {
			return cli.ExitWith(cli.ExitFailed, fmt.Errorf("scene %s: %w", name, err))
		}
	}
	if err := d.printTroubleTable(); err != nil {
		return err
	}
	for _, run := range d.staleLeaders {
		d.print("\nThe picture of %s's stale leader: %s", run.System, filepath.Join(run.Dir, cli.ReportFormats["html"].File))
	}
	look := reports.ShellWord(os.Args[0]) + " serve"
	if d.store != "store" {
		look += " --store " + reports.ShellWord(d.store)
	}
	d.print("\nTo see these runs in a browser: %s\n", look)
	if len(d.missing) > 0 {
		return cli.ExitWith(cli.ExitViolated, errors.New("the demo did not show what it should: "+strings.Join(d.missing, "; ")))
	}
	return nil
}

// play plays a scene.
func (d *demo) play(ctx context.Context, number int, s scene) error {
	return d.untilShown(s.title, s.rounds, func(round int) (string, error) {
		x := s.experiment()
		x.Place = d.place
		r, err := d.record(ctx, x, round)
		if err != nil {
			return "", err
		}
		d.print("\nScene %d, %s", number, s.title)
		if round > 0 {
			d.print(", round %d", round+1)
		}
		d.print("\n%s\n%s\n%s\n  run: %s\n", reports.Wrap(s.text, reports.TextOptions{}), table(r.Verdict), s.told(r.Verdict), r.Run.Dir)
		return strings.Join(s.missing(r.Verdict), "; "), nil
	})
}

// untilShown plays rounds until one lacks nothing of what it should show: leaders and times differ
// with each seed. A run that began and failed is repeated too, since a busy machine can cause that.
func (d *demo) untilShown(title string, rounds int, play func(round int) (lacks string, err error)) (err error) {
	var lacks string
	for round := range rounds {
		lacks, err = play(round)
		switch {
		case errors.Is(err, errRunFailed) && round+1 < rounds:
			d.report.Say("%s: %v", title, err)
		case err != nil || lacks == "":
			return err
		}
	}
	d.miss(title + ": " + lacks)
	return nil
}

var errRunFailed = errors.New("the run failed")

// record runs an experiment with the seed of a round, and judges it.
func (d *demo) record(ctx context.Context, x experiment.Experiment, round int) (experiment.Result, error) {
	x.Seed = d.seed + int64(round)
	return d.conduct(ctx, x, d.report)
}

// conduct runs an experiment, and keeps it with its page.
func (d *demo) conduct(ctx context.Context, x experiment.Experiment, report *cli.Progress) (experiment.Result, error) {
	x.Store = d.store
	r, err := runcmd.Conduct(ctx, report, x)
	report.End()
	d.keep(r.Run)
	d.leavePage(ctx, r)
	switch {
	case ctx.Err() != nil:
		err = errors.New("interrupted")
	case err != nil && r.Run != nil && len(r.Run.Info.Crashes) == 0:
		err = fmt.Errorf("%w: %w", errRunFailed, err)
	}
	return r, err
}

// requireFresh fails the demo if a run proves that a path is not linearizable. No later try makes up for that.
func (d *demo) requireFresh(title string, r experiment.Result, path string) {
	if p := r.Verdict.Paths[path]; p != nil && p.Levels[verdicts.Linearizable] == verdicts.Violated {
		d.miss(fmt.Sprintf("%s: path %s is not linearizable; see %s", title, path, r.Run.Dir))
	}
}

// leavePage writes report.html to the folder of a run that has a verdict. The demo has no policy.
func (d *demo) leavePage(ctx context.Context, r experiment.Result) {
	if r.Verdict == nil || ctx.Err() != nil {
		return
	}
	ruled := judge.Rule(ctx, judge.OfRun(r.Run), r.Verdict, judge.Options{})
	cli.LeavePage(d.c, cli.ReportedRun(ruled), true)
}

func (d *demo) print(format string, a ...any) { fmt.Fprintf(d.c.OutOrStdout(), format, a...) }

// tell prints a paragraph.
func (d *demo) tell(text string) { d.print("%s", reports.Wrap(text, cli.TextStyle(d.c.OutOrStdout()))) }

// table returns a table with a row for each read path.
func table(v *verdicts.Verdict) string {
	t := reports.NewTable("path", "promise", "verdict", "held", "stale/reads", "worst lag")
	t.Indent = "  "
	for _, path := range shown(v) {
		p := v.Paths[path]
		held, lag := string(p.Kept), "-"
		switch p.Kept {
		case verdicts.Holds:
			held = "yes"
		case verdicts.Violated:
			held = "NO"
		}
		if p.StaleReads > 0 {
			lag = fmt.Sprintf("%.0f ms, %.0f versions", p.StalenessMS.Max, p.VersionsBehind.Max)
			if p.VersionsBehind.Max == 1 {
				lag = strings.TrimSuffix(lag, "s")
			}
		}
		t.Row(path, words(string(p.Promise)), words(string(p.Class)), held, fmt.Sprintf("%d/%d", p.StaleReads, p.Reads), lag)
	}
	return t.String()
}

// shown returns the read paths of a verdict, ZooKeeper's in the order of its
// documentation.
func shown(v *verdicts.Verdict) (paths []string) {
	for _, path := range zookeeper.Paths() {
		if v.Paths[path.Name] != nil {
			paths = append(paths, path.Name)
		}
	}
	if len(paths) > 0 {
		return paths
	}
	return slices.Sorted(maps.Keys(v.Paths))
}

// words formats a level or class for people: ordered-lag becomes ordered lag.
func words(s string) string { return strings.ReplaceAll(s, "-", " ") }
