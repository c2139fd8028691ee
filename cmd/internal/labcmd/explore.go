package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/explore"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// exploreFlags are the settings of a search.
type exploreFlags struct {
	search  explore.Search
	require string
	shard   string
	out     string
}

// newExplore returns the command that searches for seeds whose runs fail.
func newExplore() *cobra.Command {
	f := exploreFlags{}
	c := &cobra.Command{
		Use:   "explore push|kraft",
		Short: "Search for simulated runs that fail, and reduce them",
		Long: `explore simulates many short runs, each with its own seed, faults and clients. A
run fails if a read path breaks its promise, or if the system breaks one of its
invariants.

Of the runs that fail in the same way, explore keeps one. It reduces that run to
as few operations, faults and nodes as possible, and writes it to a file in
--out. "stalemate lab replay" repeats such a file exactly.

Press Ctrl-C once to stop searching and reduce what was found. Press it twice to
stop at once.

` + cli.ExitCodesHelp(map[int]string{
			cli.ExitHolds: "nothing was found", cli.ExitViolated: "a failure was found",
			cli.ExitUndecided: "interrupted before anything was found", cli.ExitFailed: "the search failed",
		}),
		Args:      cli.ExpectArguments(1, 1),
		ValidArgs: processes.Systems(),
		RunE:      func(c *cobra.Command, args []string) error { return f.run(c, args[0]) },
	}
	s := &f.search
	fs := c.Flags()
	fs.IntVar(&s.Runs, "runs", 2000, "number of runs, of all shards together")
	fs.Uint64Var(&s.First, "seed", 1, "seed of the first run")
	cli.AddChoiceFlag(fs, &s.Workload, "workload", "what clients do: "+toys.Leadership+" (move leaders and ask who leads) or "+toys.Data+" (produce and fetch)", toys.Leadership, toys.Data)
	fs.StringSliceVar(&s.Off, "guards-off", nil, `protections to switch off; see "stalemate lab guards"`)
	fs.StringSliceVar(&s.On, "guards-on", nil, "optional protections to switch on")
	fs.StringVar(&f.require, "require", "", "consistency level to require of every read path")
	fs.StringVar(&f.shard, "shard", "0/1", `share of the runs to make on this machine, as i/n; 0/4 is the first of four; "stalemate lab merge" joins the results`)
	fs.IntVar(&s.Controllers, "controllers", explore.DefaultControllers, "number of controllers")
	fs.IntVar(&s.Brokers, "size", explore.DefaultBrokers, "number of brokers")
	fs.IntVar(&s.Partitions, "partitions", explore.DefaultPartitions, "number of partitions of the topic")
	fs.IntVar(&s.Clients, "clients", explore.DefaultClients, "number of clients")
	fs.IntVar(&s.Workers, "workers", 0, "runs at a time (default: one for each core)")
	fs.StringVar(&f.out, "out", "", "`folder` to write to (default: store/explore-SYSTEM)")
	cli.SetFlagGroup(fs, cli.GroupSearch, "runs", "seed", "shard", "workers")
	cli.SetFlagGroup(fs, systems.GroupCluster, "size", "controllers", "partitions", "guards-off", "guards-on")
	cli.ListFirstInGroup(fs, "size")
	cli.SetFlagGroup(fs, systems.GroupLoad, "workload", "clients")
	cli.SetFlagGroup(fs, cli.GroupCheck, "require")
	cli.SetFlagGroup(fs, cli.GroupOutput, "out")
	return c
}

func (f *exploreFlags) run(c *cobra.Command, system string) (err error) {
	s := &f.search
	s.System = system
	if s.Shard, s.Shards, err = cli.ParseShard(f.shard); err != nil {
		return err
	}
	var level verdicts.Level
	if f.require != "" {
		if level, err = verdicts.ParseLevel(f.require); err != nil {
			return err
		}
	}
	for _, n := range []struct {
		flag         string
		value, least int
	}{
		{"runs", s.Runs, 1}, {"controllers", s.Controllers, 1}, {"size", s.Brokers, 1}, {"partitions", s.Partitions, 1}, {"clients", s.Clients, 1},
	} {
		if n.value < n.least {
			return fmt.Errorf("--%s %d: expected at least %d", n.flag, n.value, n.least)
		}
	}
	if _, err := toys.New(toys.Config{Settings: processes.Settings{System: system, Controllers: 1, Brokers: 1, Partitions: 1, Off: s.Off, On: s.On}}); err != nil {
		return err
	}
	s.Require = explore.Requirements(system, s.Workload, level)
	if f.out == "" {
		f.out = "store/explore-" + system
		if s.Workload == toys.Data {
			f.out += "-" + s.Workload
		}
	}
	if err := explore.CheckFolder(f.out, outfile.Inputs{}); err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	summary, interrupted, err := f.find(c)
	if err == nil {
		err = summary.Write(f.out)
	}
	if err == nil {
		err = printFound(c.OutOrStdout(), summary, f.out)
	}
	switch {
	case err != nil:
		return cli.ExitWith(cli.ExitFailed, err)
	case len(summary.Found) > 0:
		return cli.ExitWith(cli.ExitViolated, nil)
	case interrupted:
		return cli.ExitWith(cli.ExitUndecided, fmt.Errorf("interrupted after %d of %d runs, without a failure", summary.Runs, s.Runs))
	}
	return nil
}

// find searches for failing runs and shrinks them.
func (f *exploreFlags) find(c *cobra.Command) (*explore.Summary, bool, error) {
	defer cli.CollectLess()()
	p := cli.NewProgress(c.ErrOrStderr())
	start, last := time.Now(), time.Now()
	f.search.Progress = func(at explore.Progress) {
		if now := time.Now(); now.Sub(last) >= p.Every() || at.Done == at.Of {
			last = now
			p.Write("%d of %d runs  %.0f runs/s  %d failed", at.Done, at.Of,
				float64(at.Done)/now.Sub(start).Seconds(), at.Failed)
		}
	}
	r, err := f.search.Run(c.Context())
	if err != nil {
		return nil, false, err
	}
	interrupted := c.Context().Err() != nil
	if interrupted {
		p.Say("interrupted: reducing the failures found so far; interrupt again to stop at once")
	}
	// The first interrupt only ended the search.
	ctx, stop := signal.NotifyContext(context.WithoutCancel(c.Context()), os.Interrupt, syscall.SIGTERM)
	defer stop()
	found, err := f.search.Shrink(ctx, r, func(done, of int) { p.Write("reduced %d of %d failures", done, of) })
	if err != nil {
		return nil, interrupted, err
	}
	p.End()
	return f.search.Summary(r, found), interrupted, nil
}

// printFound writes the table of a search's findings.
func printFound(w io.Writer, s *explore.Summary, dir string) error {
	if _, err := fmt.Fprintf(w, "%s: %d runs, %d failed\n", s, s.Runs, s.Failed); err != nil || len(s.Found) == 0 {
		return err
	}
	t := reports.NewTable("path", "anomaly", "cause", "seed", "faults", "ops", "nodes", "time", "guards on")
	for _, f := range s.Found {
		guards := "-"
		if len(s.Off) > 0 {
			guards = "fails too"
		}
		if f.Guarded {
			guards = "prevented"
		}
		t.Row(f.Path, f.Kind, cmp.Or(f.Cause, "-"), strconv.FormatUint(f.Seed, 10), strconv.Itoa(f.Faults), strconv.Itoa(f.Operations), strconv.Itoa(f.Nodes),
			(time.Duration(f.DurationMS) * time.Millisecond).String(), guards)
	}
	_, err := fmt.Fprintf(w, "\n%s\nreplay one: stalemate lab replay %s/%s\n", t, dir, s.Found[0].File)
	return err
}
