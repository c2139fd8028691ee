package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/text/prometheus"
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
	f := watching{judgesInterrupt: true}
	var maxStaleness time.Duration
	d := x.System.Describe()
	x.Rate = watchedRate
	var compare *dataComparison
	moreHelp := ""
	violated := "a promise was broken, a write was lost, a node is stuck or hangs"
	if ensemble, ok := x.System.(*zookeeper.System); ok {
		compare = &dataComparison{system: ensemble}
		moreHelp = dataComparisonHelp
		violated += ", two servers lead, or the servers hold different data"
	}
	c := &cobra.Command{
		Use:   d.Name + " --addr HOST:PORT,…",
		Short: "Watch whether clients of " + d.Name + " read the newest value",
		Long: `One client writes 1, 2, 3 and so on to one key. Other clients read that key on
every node and read path. A node that does not answer yet is watched once it does.

An alarm is raised if a read breaks the promise of its path, if acknowledged
writes are lost, if a node is 45 s behind, or if it leaves a request unanswered for
45 s while it answers others. Shorter lag on a path that allows it is shown, but
is no alarm.

` + moreHelp + watchEnds + cli.ExitCodesHelp(map[int]string{
			cli.ExitHolds: "every promise was kept", cli.ExitViolated: violated,
			cli.ExitUndecided: "undecided", cli.ExitFailed: "the cluster could not be used",
		}),
		Args: cli.ExpectArguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error { return f.watchStore(c, *x, maxStaleness, compare) },
	}
	cli.BindSettings(c.Flags(), nil, x.CanarySettings())
	c.Flags().DurationVar(&maxStaleness, "max-staleness", 0, "raise an alarm if a read is more stale than this, whatever its path promises")
	cli.SetFlagGroup(c.Flags(), cli.GroupWatch, "max-staleness")
	cli.AddAllowFlag(c, c.Flags())
	cli.SetFlagGroup(c.Flags(), cli.GroupWatch, cli.AllowFlag)
	f.bind(c)
	if compare != nil {
		compare.bind(c)
	}
	return c
}

// NewWatchOfFile returns the command that watches the system of an experiment file.
func NewWatchOfFile(x experiment.Experiment) *cobra.Command {
	of := x.System.(*own.System)
	var addresses []string
	c := newWatchOf(&x)
	c.Use = "FILE.yaml"
	c.Flags().StringSliceVar(&addresses, "addr", nil, "host:port of each node, in the order of the file (default: the addresses in the file)")
	cli.SetFlagGroup(c.Flags(), systems.GroupConnection, "addr")
	watch := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := of.Connect(addresses); err != nil {
			return cli.ExitWith(cli.ExitUsage, err)
		}
		x.Place = systems.Connected
		return watch(c, args)
	}
	return c
}

// probe is one part of the watch of a store.
type probe interface {
	Run(ctx context.Context, stop <-chan struct{})
	Ready() bool
	Changes() []canary.Change
	Screen() string
	WriteMetrics(to io.Writer, system string) error
	Headline() string
	Verdict() (wrong, open []string)
	NotChecked() []string
}

// keyProbe watches a store by a key that it writes itself. It records the minutes around its alarms.
type keyProbe struct{ *experiment.Canary }

func (keyProbe) NotChecked() []string {
	return []string{"stale reads of keys other than the watch's own"}
}

// storeWatcher runs probes, and takes a step once a second.
type storeWatcher struct {
	system string
	probes []probe
	// key is that of the keyProbe, or nil.
	key          *experiment.Canary
	comparesData bool
	hangs        hangFinder
	hangAlarms   alarmTracker
}

// watchStore watches a system with registers. compare is nil unless that is ZooKeeper.
func (f *watching) watchStore(c *cobra.Command, x experiment.Experiment, maxStaleness time.Duration, compare *dataComparison) error {
	w := &storeWatcher{system: x.System.Describe().Name, comparesData: compare != nil}
	if compare != nil {
		if err := compare.validate(c); err != nil {
			return cli.ExitWith(cli.ExitUsage, err)
		}
		f.patient = compare.subtree != ""
	}
	gate := inflight.New()
	if compare == nil || compare.subtree == "" {
		var err error
		w.key, err = x.Canary(c.Context(), experiment.CanaryOptions{MaxStaleness: maxStaleness, Allow: cli.AllowancesOf(c), Store: f.store, Gate: gate}, func(text string) { fmt.Fprintln(c.OutOrStdout(), text) })
		if err != nil {
			return cli.ExitWith(cli.FailureCode(err), err)
		}
		w.probes = append(w.probes, keyProbe{w.key})
	}
	w.hangs = hangFinder{gate: gate, pageAfter: defaultPageAfter, nameOf: func(node string) string { return node }}
	if compare != nil {
		data, err := compare.open(c.Context(), gate)
		if err != nil {
			w.close(c)
			return cli.ExitWith(cli.FailureCode(err), err)
		}
		w.probes = append(w.probes, data)
	}
	return f.watchWith(c, w)
}

func (w *storeWatcher) verdict() (all watchVerdict) {
	for _, p := range w.probes {
		wrong, open := p.Verdict()
		all.violations = append(wrong, all.violations...) // ZooKeeper's roles come first, since they explain what clients saw
		all.undecided = append(open, all.undecided...)
		all.notChecked = append(all.notChecked, p.NotChecked()...)
		if text := p.Headline(); text != "" {
			all.holds = append(all.holds, text)
		}
	}
	for _, hang := range w.hangs.sinceStart() {
		all.violations = append(all.violations, hang.Text)
	}
	all.undecided = append(all.undecided, w.hangs.suspected...)
	if !w.comparesData {
		all.notChecked = append(all.notChecked, "whether the nodes hold the same data in other keys")
	}
	return all
}

// close also removes the key.
func (w *storeWatcher) close(c *cobra.Command) {
	w.hangs.gate.Close()
	if w.key == nil {
		return
	}
	if failed := w.key.EndRecords(context.WithoutCancel(c.Context())); failed != nil {
		fmt.Fprintln(c.ErrOrStderr(), "--store failed:", failed)
	}
	if left := w.key.Close(); left != nil {
		fmt.Fprintln(c.ErrOrStderr(), left)
	}
}

func (w *storeWatcher) run(ctx context.Context, next func(step) bool) {
	stop := make(chan struct{})
	var running sync.WaitGroup
	defer running.Wait()
	for _, p := range w.probes {
		running.Go(func() { p.Run(ctx, stop) })
	}
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			now := stepOf(ctx, w.system, w.probes)
			w.addHangs(&now)
			if next(now) {
				close(stop)
				return
			}
		}
	}
}

// addHangs adds the hangs to what a watch shows after a round.
func (w *storeWatcher) addHangs(current *step) {
	w.hangs.update()
	w.hangs.delay(current)
	hangs := w.hangs.present()
	now := time.Now()
	announcer{system: w.system, now: now}.announce(current, w.hangAlarms.next(now, diagnosis{causes: hangs}))
	others := *current
	current.metrics = func(to io.Writer) error {
		return errors.Join(others.metrics(to), writeHungNodes(prometheus.NewWriter(to, "stalemate_canary_", "system", w.system), len(hangs)))
	}
	current.screen = func(lasted time.Duration) string {
		text := others.screen(lasted)
		for _, hang := range hangs {
			text += "\n  " + hang.Text
		}
		return text
	}
}

// stepOf returns what the probes show now.
func stepOf(ctx context.Context, system string, probes []probe) step {
	now := step{
		ready: !slices.ContainsFunc(probes, func(p probe) bool { return !p.Ready() }),
		screen: func(lasted time.Duration) string {
			text := fmt.Sprintf("\n%s, watched for %v", system, lasted.Round(time.Second))
			for _, p := range probes {
				text += "\n" + p.Screen()
			}
			return text
		},
		metrics: func(to io.Writer) (err error) {
			for _, p := range probes {
				err = errors.Join(err, p.WriteMetrics(to, system))
			}
			return err
		},
	}
	for _, p := range probes {
		changes := p.Changes()
		var folders map[string]string
		var err error
		if key, records := p.(keyProbe); records {
			folders, err = key.Record(ctx, changes)
		}
		for _, change := range changes {
			now.lines = append(now.lines, change.Text)
			if change.Alarm || change.Unknown {
				now.tell(noticeOfCanary(system, change), folders)
			}
		}
		if err != nil {
			now.lines = append(now.lines, "--store failed: "+err.Error())
		}
	}
	return now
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
