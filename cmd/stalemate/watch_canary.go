package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/own"
	"github.com/stalemate-io/stalemate/workloads/canary"
)

// newWatches returns a command for each system with registers that somebody else may run.
func newWatches(of []systems.System) (all []*cobra.Command) {
	for _, s := range of {
		x, d := experiment.New(s), s.Describe()
		x.Place, x.Workload = systems.Connected, "register"
		if slices.Contains(d.Places, x.Place) && slices.ContainsFunc(d.Workloads, func(w systems.Workload) bool { return w.Name == x.Workload }) {
			all = append(all, newWatchOf(&x))
		}
	}
	return all
}

// watchedRate is the default number of operations per second.
const watchedRate = 5

// newWatchOf returns the command that watches one system. Its flags change the experiment.
func newWatchOf(x *experiment.Experiment) *cobra.Command {
	var f watching
	var maxStaleness time.Duration
	d := x.System.Describe()
	x.Rate = watchedRate
	c := &cobra.Command{
		Use:   d.Name + " --addr HOST:PORT,…",
		Short: "Watch whether clients of " + d.Name + " read the newest value",
		Long: `One client writes 1, 2, 3 and so on to one key. Other clients read that key on
every node and read path. A node that does not answer yet is watched once it does.

An alarm is raised if a read breaks the promise of its path, or if acknowledged
writes are lost. A stale read on a path that allows it is shown, but is no alarm.

` + watchEnds + exitCodes(map[int]string{
			exitHolds: "every promise was kept", exitViolated: "a promise was broken",
			exitUndecided: "undecided", exitFailed: "the cluster could not be used",
		}),
		Args: arguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error { return f.canary(c, *x, maxStaleness) },
	}
	bindSettings(c.Flags(), nil, x.CanarySettings())
	c.Flags().DurationVar(&maxStaleness, "max-staleness", 0, "raise an alarm if a read is more stale than this, whatever its path promises")
	inGroup(c.Flags(), groupWatch, "max-staleness")
	f.bind(c)
	return c
}

// newWatchOfFile returns the command that watches the system of an experiment file.
func newWatchOfFile(x experiment.Experiment) *cobra.Command {
	of := x.System.(*own.System)
	var addresses []string
	c := newWatchOf(&x)
	c.Use = "FILE.yaml"
	c.Flags().StringSliceVar(&addresses, "addr", nil, "host:port of each node, in the order of the file (default: the addresses in the file)")
	inGroup(c.Flags(), systems.GroupConnection, "addr")
	watch := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := of.Connect(addresses); err != nil {
			return &exitError{exitUsage, err}
		}
		x.Place = systems.Connected
		return watch(c, args)
	}
	return c
}

// canary watches a system by a key that it writes itself.
func (f *watching) canary(c *cobra.Command, x experiment.Experiment, maxStaleness time.Duration) error {
	system := x.System.Describe().Name
	w, err := x.Canary(c.Context(), experiment.CanaryOptions{MaxStaleness: maxStaleness, Store: f.store}, func(text string) { fmt.Fprintln(c.OutOrStdout(), text) })
	if err != nil {
		return &exitError{failureCode(err), err}
	}
	err = f.follow(c, func(ctx context.Context, next func(step) bool) {
		stop, ended := make(chan struct{}), make(chan struct{})
		go func() {
			w.Run(ctx, stop)
			close(ended)
		}()
		for ticker := time.NewTicker(time.Second); ctx.Err() == nil; {
			select {
			case <-ctx.Done():
			case <-ticker.C:
				now := step{
					ready: w.Ready(),
					screen: func(lasted time.Duration) string {
						return fmt.Sprintf("\n%s, watched for %v\n%s", system, lasted.Round(time.Second), w.Screen())
					},
					metrics: func(to io.Writer) error { return w.WriteMetrics(to, system) },
				}
				changes := w.Changes()
				folders, err := w.Record(ctx, changes)
				for _, change := range changes {
					now.lines = append(now.lines, change.Text)
					if change.Alarm || change.Unknown {
						now.tell(noticeOfCanary(system, change), folders)
					}
				}
				if err != nil {
					now.lines = append(now.lines, "--store failed: "+err.Error())
				}
				if next(now) {
					ticker.Stop()
					close(stop)
					<-ended
					return
				}
			}
		}
		<-ended
	})
	if failed := w.EndRecords(context.WithoutCancel(c.Context())); failed != nil {
		fmt.Fprintln(c.ErrOrStderr(), "--store failed:", failed)
	}
	if left := w.Close(); left != nil {
		fmt.Fprintln(c.ErrOrStderr(), left)
	}
	if err != nil || !f.ends() {
		return err
	}
	wrong, open := w.Verdict()
	return conclude(c, w.Headline(), wrong, open)
}

// noticeOfCanary returns what a user's command is told about a change.
func noticeOfCanary(system string, change canary.Change) notify.Notice {
	x := notify.Notice{Event: notify.Alarm, Key: change.Key, System: system, Text: change.What, Time: time.Now()}
	switch {
	case change.Over:
		x.Event = notify.Resolved
	case change.Unknown:
		x.Event = notify.Unknown
	}
	return x
}
