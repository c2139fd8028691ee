package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/text/prometheus"
)

func NewWatch(all []systems.System) *cobra.Command {
	c := &cobra.Command{
		Use:   "watch SYSTEM | watch FILE.yaml",
		Short: "Watch a live cluster: do its nodes agree?",
		Long: `watch queries the nodes of a live cluster again and again, and raises an alarm
when they disagree. In Kafka, it only reads. In other systems, it writes one key
of its own, and removes that key at the end.

FILE.yaml is an experiment file, as for "stalemate run". Its nodes must be
running already.`,
		// The flags after a file belong to the system that it describes.
		DisableFlagParsing: true,
		RunE:               commandline.WithFile(NewWatchOfFile),
	}
	c.AddCommand(newWatchKafka())
	c.AddCommand(newWatches(all)...)
	return c
}

// watchFlags are the settings of a watch of Kafka.
type watchFlags struct {
	watching
	options       kafka.WatchOptions
	topics        string
	commandConfig string
	properties    []string
	copies        copyFlags
}

func newWatchKafka() *cobra.Command {
	f := watchFlags{}
	c := &cobra.Command{
		Use:   "kafka --addr HOST:PORT",
		Short: "Watch whether Kafka's brokers, ZooKeeper and metadata log agree",
		Long: `Compare what Kafka's brokers know: topics, leaders, replicas, coordinators,
configs, ACLs and quotas. The watch also checks that each broker acts on its
metadata, and that there is one working controller.

--zookeeper and --controllers compare the brokers with ZooKeeper and with KRaft's
metadata log too. During a migration from ZooKeeper to KRaft, give both, and
--once says whether the next step is safe.

It only reads, and needs permission to describe topics. --controllers also needs
ClusterAction on the cluster, and the result names what else is missing. It
supports Kafka 2.1 to 4.x.

` + watchEnds + cli.ExitCodesHelp(map[int]string{
			cli.ExitHolds:     "the copies agree; with --time, one may have been behind for less than --page-after",
			cli.ExitViolated:  "the copies disagree, a broker acts against them or hangs, there is not exactly one controller, or a migration is unsafe",
			cli.ExitUndecided: "undecided", cli.ExitFailed: "no broker answered, or --zookeeper or --controllers cannot be used",
		}),
		Example: `  stalemate watch kafka --addr broker1:9092 --once
  stalemate watch kafka --addr broker1:9092 --once --zookeeper zk1:2181/kafka
  stalemate watch kafka --addr broker1:9092 --once --controllers c1:9093,c2:9093
  stalemate watch kafka --addr broker1:9092 --time 10m --listen :9404
  stalemate watch kafka --addr broker1:9092 --notify ./page.sh --store store
  stalemate watch kafka --addr broker1:9093 --command-config client.properties`,
		Args: cli.ExpectArguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			err := f.watch(c)
			return errors.Join(err, cli.ReportFailure(c, err))
		},
	}
	fs := c.Flags()
	fs.StringSliceVar(&f.options.Bootstrap, "addr", nil, "host:port of one or more brokers, separated by commas (default: bootstrap.servers of --command-config)")
	fs.StringVar(&f.commandConfig, "command-config", "", "`file` with the client's settings, as for Kafka's own tools")
	fs.StringArrayVarP(&f.properties, "property", "X", nil, "client setting as `key=value`, as for kcat; repeatable")
	fs.DurationVar(&f.options.Interval, "interval", time.Second, "time between two requests to a broker")
	fs.DurationVar(&f.options.PageAfter, "page-after", defaultPageAfter, "how long a broker or another copy may be behind or hang before an alarm is raised")
	fs.StringVar(&f.topics, "topics", "", "watch only the topics that match this `regexp`")
	cli.SetFlagGroup(fs, systems.GroupConnection, "addr", "command-config", "property")
	cli.SetFlagGroup(fs, cli.GroupWatch, "interval", "page-after", "topics")
	f.bind(c)
	f.bindReports(c)
	f.copies.bind(c)
	for _, name := range []string{"once", "zookeeper", "controllers", "page-after", "topics", "listen", "notify"} {
		cli.Annotate(fs.Lookup(name), cli.CommonAnnotation, "true")
	}
	return c
}

// onceAtLeast is the number of rounds that --once needs for an answer.
const onceAtLeast = 3

// kafkaWatcher takes a step after each round of requests to the brokers.
type kafkaWatcher struct {
	flags    *watchFlags
	brokers  *kafka.Watcher
	evidence *experiment.KafkaEvidence
	story    watch.Story
	alarms   watch.Alarms
	hangs    hangAlarms
	rounds   int
	last     *watch.State
	// copies compares all metadata beside the rounds. It is nil with --all-metadata=false.
	copies *copyWatch
}

func (f *watchFlags) watch(c *cobra.Command) (err error) {
	w := &kafkaWatcher{flags: f, alarms: watch.Alarms{PageAfter: f.options.PageAfter}}
	if f.store != "" {
		f.options.Heard = func(r watch.Round) { w.evidence.Heard(r) }
	}
	f.options.Gate = inflight.New()
	comparison, err := f.check(c)
	if err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	if w.brokers, err = kafka.NewWatcher(c.Context(), f.options); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	if comparison != nil {
		w.copies = newCopyWatch(*comparison, w.brokers)
		f.patient = true
	}
	w.hangs = hangAlarms{
		gate: f.options.Gate, pageAfter: f.options.PageAfter, system: "kafka", cluster: w.brokers.Cluster, nameOf: w.nameOfNode,
		metricsWriter: func(to io.Writer) *prometheus.Writer {
			return prometheus.NewWriter(to, "stalemate_kafka_", "cluster", w.hangs.cluster)
		},
	}
	w.evidence = experiment.NewKafkaEvidence(f.store, w.brokers, f.options.PageAfter)
	return f.watchWith(c, w)
}

// nameOfNode returns the name of a broker, and the address of any other node.
func (w *kafkaWatcher) nameOfNode(address string) string {
	if id, isBroker := w.brokers.BrokerAt(address); isBroker {
		return fmt.Sprint("broker ", id)
	}
	return address
}

func (w *kafkaWatcher) run(ctx context.Context, next func(step) bool) {
	w.brokers.Run(ctx, func(s *watch.State) bool { return next(w.step(ctx, s)) })
}

func (w *kafkaWatcher) step(ctx context.Context, s *watch.State) step {
	w.last = s
	w.rounds++
	if w.copies != nil {
		w.copies.afterRound(ctx, s)
	}
	now := step{
		lines: w.story.Next(s), ready: w.rounds >= onceAtLeast && !s.Pending, isPending: s.Pending,
		screen:  func(lasted time.Duration) string { return screen(w.brokers, s, lasted) },
		metrics: func(to io.Writer) error { return s.WriteMetrics(to, w.brokers.Cluster, w.brokers.Began.Add(s.At)) },
	}
	changed := w.alarms.Next(s)
	var folders map[string]string
	if w.flags.store != "" {
		var err error
		if folders, err = w.evidence.Next(ctx, s, changed); err != nil {
			now.lines = append(now.lines, "--store failed: "+err.Error())
		}
	}
	for _, a := range changed {
		now.tell(noticeOf(w.brokers.Cluster, a), folders)
	}
	if w.copies != nil {
		w.copies.addToStep(&now, s.At)
	}
	w.hangs.addToStep(&now)
	return now
}

func (w *kafkaWatcher) close(c *cobra.Command) {
	if failed := w.evidence.Close(context.WithoutCancel(c.Context())); failed != nil {
		fmt.Fprintln(c.ErrOrStderr(), "--store failed:", failed)
	}
	if w.copies != nil {
		w.copies.close()
	}
	_ = w.brokers.Close()
}

func (w *kafkaWatcher) verdict() watchVerdict {
	v := watchVerdict{
		holds:      []string{fmt.Sprintf("%d brokers agree on who leads; partitions: %d", len(w.last.Brokers), w.last.Partitions)},
		notChecked: []string{"the records in the partitions, and topics that this user may not describe"},
	}
	comparesOtherCopy := w.copies != nil && w.copies.hasOtherCopy
	if comparesOtherCopy { // that copy reveals the topics that the user may not describe
		v.notChecked = []string{"the records in the partitions"}
	}
	if w.flags.topics != "" {
		v.notChecked = append(v.notChecked, "topics that do not match "+w.flags.topics)
	}
	findings := w.story.Paged()
	_, v.undecided = w.story.Verdict()
	if w.flags.once {
		findings = w.last.Findings
		_, v.undecided = w.last.Verdict()
	} else {
		v.notChecked = append(v.notChecked, w.story.Silences()...)
	}
	v.details.Cluster = w.brokers.Cluster
	var compared kafkacompare.Verdict
	if w.copies != nil {
		compared = w.copies.comparison.Verdict(!w.flags.once)
		v.addComparison(compared)
	} else {
		v.notChecked = append(v.notChecked, "the rest of what the brokers know, what they do, and their controller (leave out --all-metadata=false)")
	}
	hung, mayHang := w.hangs.verdict()
	v.undecided = slices.Concat(mayHang, v.undecided)
	v.setCauses(slices.Concat(v.addHangs(hung), addFindings(compared.Causes, findings)))
	// A failure does not print what is undecided.
	if len(v.violations) > 0 {
		v.notChecked = slices.Concat(mayHang, compared.Gaps, v.notChecked)
	}
	if w.flags.copies.isPasswordRefused.Load() {
		v.notChecked = append(v.notChecked, "znodes that need a login with SASL, because ZooKeeper has refused the password of --user")
	}
	if !compared.NamesListener {
		v.notChecked = append(v.notChecked, "other listeners than the one at "+w.flags.options.Bootstrap[0])
	}
	if !comparesOtherCopy {
		v.notChecked = append(v.notChecked, "whether the brokers agree with ZooKeeper (--zookeeper) or with the metadata log (--controllers)")
	}
	return v
}

// noticeOf returns what a user's command is told about an alarm.
func noticeOf(cluster string, a watch.Alarm) notify.Notice {
	x := notify.Notice{Event: notify.Alarm, Key: a.Key, System: "kafka", Cluster: cluster, Text: a.Text, Proof: a.Proof, Time: time.Now()}
	if len(a.Findings) > 0 {
		x.Details = a.Findings
	}
	switch {
	case a.Over:
		x.Event = notify.Resolved
	case len(a.Findings) == 0:
		x.Event = notify.Unknown
	}
	return x
}

// check completes the options from the flags. It returns the options for comparing all metadata, or nil.
func (f *watchFlags) check(c *cobra.Command) (_ *kafkacompare.Options, err error) {
	if f.options.Interval <= 0 || f.options.PageAfter <= 0 {
		return nil, errors.New("--interval and --page-after must be positive")
	}
	if f.topics != "" {
		if f.options.Topics, err = regexp.Compile(f.topics); err != nil {
			return nil, fmt.Errorf("--topics: %w", err)
		}
	}
	if f.options.Access, err = kafka.ReadAccess(f.commandConfig, f.properties); err != nil {
		return nil, err
	}
	if len(f.options.Bootstrap) == 0 {
		f.options.Bootstrap = f.options.Access.BootstrapServers()
	}
	if len(f.options.Bootstrap) == 0 {
		return nil, errors.New("--addr is required, unless the file of --command-config has bootstrap.servers")
	}
	if err := f.validateReportFlags(c); err != nil {
		return nil, err
	}
	hasClientSettings := f.commandConfig != "" || len(f.properties) > 0
	return f.copies.options(c, f.options, hasClientSettings)
}

// screen returns the text for a terminal.
func screen(w *kafka.Watcher, s *watch.State, lasted time.Duration) string {
	mode := "ZooKeeper"
	if w.KRaft {
		mode = "KRaft"
	}
	lines := []string{
		"", s.Headline(),
		fmt.Sprintf("cluster: %s (%s), brokers: %d, topics: %d, partitions: %d, watched for %v", w.Cluster, mode, len(s.Brokers), s.Topics, s.Partitions, lasted.Round(time.Second)),
	}
	for _, f := range s.Findings {
		lines = append(lines, "  "+f.String())
		if proof := f.Proof(); proof != "" {
			lines = append(lines, "    "+proof)
		}
	}
	return strings.Join(lines, "\n")
}
