package watchcmd

import (
	"errors"
	"fmt"
	"regexp"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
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

Watches remember a request that a broker has left unanswered, and do not repeat
it. For that they need the folder ~/.local/state/stalemate, or the one that
STALEMATE_STATE names.

` + watchEnds + cli.ExitCodesHelp(map[int]string{
			cli.ExitHolds:     "the copies agree; with --time, one may have been behind for less than --page-after",
			cli.ExitViolated:  "the copies disagree, a broker acts against them or hangs, there is not exactly one working controller, or the next step of a migration is unsafe",
			cli.ExitUndecided: "undecided", cli.ExitFailed: "a login was refused, --zookeeper or --controllers cannot be used, or no broker answered at the start of --once or --time",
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
	fs.DurationVar(&f.options.PageAfter, "page-after", defaultPageAfter, "how long a broker or another copy may be behind, hang or give no answer before that is announced")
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

func (f *watchFlags) watch(c *cobra.Command) error {
	// A watch that ends by itself is likely to be repeated, so it must be able to tell the next one what has hung.
	f.options.Gate = inflight.NewWithMemory(inflight.Memory{Folder: sync.OnceValues(inflight.UserFolder), IsRequired: f.ends()})
	comparison, err := f.check(c)
	if err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	f.patient = comparison != nil
	w := newKafkaWatcher(f, comparison)
	// A script that waits for a result should learn at once that no broker answers. A service must outlast the outage.
	if f.ends() {
		if err := w.connect(c.Context(), nil); err != nil {
			return cli.ExitWith(cli.ExitFailed, err)
		}
	}
	return f.watchWith(c, w)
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
