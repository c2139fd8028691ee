package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/toys"
)

// divergenceScene is the scene that shows how pushed metadata diverges, and a log does not.
const divergenceScene = "divergence"

// divergenceLoad is how long clients work in each of its runs.
const divergenceLoad = 12 * time.Second

// mishap is a row of the scene's table: one way in which a push can go wrong.
type mishap struct {
	trouble, guard string
	// seed is one with which the trouble hits at a bad moment.
	seed int64
	// text says what happens, and what the guard does about it.
	text string
	// unguarded is true if the guard does not prevent the divergence.
	unguarded bool
}

func mishaps() []mishap {
	return []mishap{
		{
			trouble: "write-then-crash", guard: "resend-on-failover", seed: 1,
			text: "The controller writes a change to ZooKeeper, and crashes before it pushes it. With the guard, its successor pushes everything again.",
		},
		{
			trouble: "lost-push", guard: "resend-until-answered", seed: 3,
			text: "A push is lost, and later ones arrive. With the guard, the controller repeats each push until the broker answers.",
		},
		{
			trouble: "reordered-push", guard: "leader-epoch-check", seed: 11, unguarded: true,
			text: "A push is so late that it arrives after its own retry, and after newer pushes. " +
				"The guard protects only a broker's own role. Nothing protects the cache from which it answers clients.",
		},
		{
			trouble: "failover-skew", guard: "controller-epoch-check", seed: 11,
			text: "A write of the old controller reaches ZooKeeper after its successor has read the state, so the successor never pushes it. " +
				"With the guard, ZooKeeper refuses that write.",
		},
		{
			trouble: "zombie-controller", guard: "controller-epoch-gate", seed: 11,
			text: "A controller that was replaced still pushes its old decisions. With the guard, brokers refuse them once they have heard from its successor.",
		},
	}
}

// cell is one simulated run of the scene.
type cell struct {
	experiment.Experiment
	// flags are those of "run" that switch a guard.
	flags []string
	// diverges is what the run is there to show.
	diverges bool
}

// divergenceColumns are the heads of the columns, in the order of mishap.cells.
var divergenceColumns = []string{"push", "push without guard", "kraft"}

// cells returns the runs of a row.
func (m mishap) cells() []cell {
	under := func(s *toys.System, column string) experiment.Experiment {
		x := experiment.New(s)
		x.Name = "demo-" + m.trouble + "-" + column
		x.Trouble = m.trouble
		x.Seed = m.seed
		x.Load = divergenceLoad
		return x
	}
	guarded := toys.NewPush()
	guarded.Cluster.On = []string{m.guard} // the trouble alone may switch it off
	bare := toys.NewPush()
	bare.Cluster.Off = []string{m.guard}
	return []cell{
		{Experiment: under(guarded, "push"), flags: []string{"--guards-on", m.guard}, diverges: m.unguarded},
		{Experiment: under(bare, "push-without-guard"), flags: []string{"--guards-off", m.guard}, diverges: true},
		{Experiment: under(toys.NewKraft(), "kraft")},
	}
}

// command returns the command that repeats the run.
func (c cell) command() string {
	line := fmt.Sprintf("%s run %s --trouble %s --seed %d --time %v", reports.ShellWord(os.Args[0]), c.System.Describe().Name, c.Trouble, c.Seed, c.Load)
	return strings.Join(append([]string{line}, c.flags...), " ")
}

// playDivergence runs each mishap on both designs, and on push without its guard.
func (d *demo) playDivergence(ctx context.Context) error {
	style := textStyle(d.c.OutOrStdout())
	d.print("%s", reports.Wrap("How does Kafka's metadata diverge with ZooKeeper, and why not with KRaft? Two small models are simulated. "+
		"In push, a controller writes each change to ZooKeeper, and then pushes it to each broker. In kraft, brokers fetch one replicated log. "+
		"A guard is a protection that Kafka has. Each trouble below is run three times: on push, on push without one guard, "+
		"and on kraft, where it hits the log and the fetches instead.", style))
	t := reports.NewTable(append([]string{"trouble"}, divergenceColumns...)...)
	var kinds []checker.Kind
	missing := len(d.missing)
	for _, m := range mishaps() {
		if d.c.Flags().Changed("seed") {
			m.seed = d.seed
		}
		d.print("\n%s", reports.Wrap(fmt.Sprintf("%s (guard: %s). %s", m.trouble, m.guard, m.text), style))
		row := []string{m.trouble}
		for i, c := range m.cells() {
			d.print("  %s\n", c.command())
			v, err := d.simulate(ctx, c)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", m.trouble, divergenceColumns[i], err)
			}
			if !c.shows(v) {
				d.missing = append(d.missing, fmt.Sprintf("%s, %s: with seed %d the verdict is %s", m.trouble, divergenceColumns[i], c.Seed, reports.ClassWord(v.Verdict)))
			}
			text := reports.ClassWord(v.Verdict)
			if kind := divergenceOf(v); kind != "" {
				text += ": " + string(kind)
				kinds = append(kinds, kind)
			}
			row = append(row, text)
		}
		t.Row(row...)
	}
	d.print("\n%s\n%s", t, divergenceLegend(kinds))
	if len(d.missing) == missing {
		d.print("\n%s", reports.Wrap(divergenceMoral, style))
	}
	d.print("\n%s", reports.Wrap(`Whether a trouble hits at a bad moment depends on the seed. "stalemate compare" counts how often it does.`, style))
	return nil
}

// divergenceMoral explains the table, if every run showed what it is there to show.
const divergenceMoral = "Each push is a separate message, and a broker cannot tell that one is missing or old. " +
	"So each trouble needs a guard of its own, and a reordered push has none. " +
	"A broker of kraft asks for the records after the last one that it has, and applies only committed ones. " +
	"It can be behind, but it cannot skip a change or go back."

func (d *demo) simulate(ctx context.Context, c cell) (*checker.Verdict, error) {
	c.Store = d.store
	r, err := experiment.Run(ctx, c.Experiment, experiment.Watch{})
	if ctx.Err() != nil {
		return nil, errors.New("interrupted")
	}
	d.leavePage(ctx, r)
	return r.Verdict, err
}

// shows reports whether a verdict is what the run is there to show.
func (c cell) shows(v *checker.Verdict) bool {
	if c.diverges {
		return v.Verdict == checker.ClassDivergent
	}
	return v.Verdict == checker.ClassOrderedLag || v.Verdict == checker.ClassLinearizable
}

// divergenceOf returns the kind of the first anomaly that makes a run divergent, or "".
func divergenceOf(v *checker.Verdict) checker.Kind {
	for _, path := range reports.Paths(v) {
		for _, a := range path.Verdict.Anomalies {
			if a.Kind.Divergent() {
				return a.Kind
			}
		}
	}
	return ""
}

// divergenceLegend explains the words of a table that has these kinds of anomalies.
func divergenceLegend(kinds []checker.Kind) string {
	const line = "%-11s  %s\n"
	legend := fmt.Sprintf(line, "ordered lag", "Some reads were old, but one order of the writes explains them all")
	slices.Sort(kinds)
	for _, kind := range slices.Compact(kinds) {
		legend += fmt.Sprintf(line, kind, kind.Title())
	}
	return legend
}
