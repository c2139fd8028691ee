package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/text/prometheus"
)

// onceAtLeast is the number of rounds that --once needs for an answer.
const onceAtLeast = 3

// kafkaWatcher takes a step after each round of requests to the brokers.
type kafkaWatcher struct {
	flags *watchFlags
	// comparison is nil with --all-metadata=false.
	comparison *kafkacompare.Options
	hangs      hangFinder
	status     *statusTracker

	// These are set once a broker has answered.
	brokers  *kafka.Watcher
	evidence *experiment.KafkaEvidence
	// copies compares all metadata beside the rounds. It stays nil with --all-metadata=false.
	copies *copyWatch

	story  watch.Story
	rounds int
	last   *watch.State
	// withheld is as of the last round.
	withheld withheldRequests
}

func newKafkaWatcher(f *watchFlags, comparison *kafkacompare.Options) *kafkaWatcher {
	w := &kafkaWatcher{flags: f, comparison: comparison, status: newStatusTracker(f.options.PageAfter)}
	w.hangs = hangFinder{gate: f.options.Gate, pageAfter: f.options.PageAfter, nameOf: w.nameOfNode}
	return w
}

// nameOfNode returns the name of a broker, and the address of any other node.
func (w *kafkaWatcher) nameOfNode(address string) string {
	if id, isBroker := w.brokers.BrokerAt(address); isBroker {
		return fmt.Sprint("broker ", id)
	}
	return address
}

// connect finds the brokers. If retry is nil, it tries only once.
func (w *kafkaWatcher) connect(ctx context.Context, retry func(error) bool) (err error) {
	options := w.flags.options
	options.Retry = retry
	if w.flags.store != "" {
		options.Heard = func(r watch.Round) { w.evidence.Heard(r) }
	}
	if w.brokers, err = kafka.NewWatcher(ctx, options); err != nil {
		return err
	}
	if w.comparison != nil {
		w.copies = newCopyWatch(*w.comparison, w.brokers, options.Gate)
	}
	w.evidence = experiment.NewKafkaEvidence(w.flags.store, w.brokers, options.PageAfter)
	return nil
}

func (w *kafkaWatcher) run(ctx context.Context, next func(step) bool) {
	if w.brokers == nil && !w.awaitBrokers(ctx, next) {
		return
	}
	w.brokers.Run(ctx, func(s *watch.State) bool { return next(w.step(ctx, s)) })
}

// awaitBrokers tries to connect for as long as an outage lasts, and reports whether it has. Each attempt is a step.
func (w *kafkaWatcher) awaitBrokers(ctx context.Context, next func(step) bool) bool {
	next(w.stepWithoutBrokers("no broker has answered yet"))
	hasFailed := false
	err := w.connect(ctx, func(err error) bool {
		if ctx.Err() != nil {
			return false
		}
		reason := strings.ReplaceAll(err.Error(), "\n", "; ")
		now := w.stepWithoutBrokers(reason)
		if !hasFailed {
			now.lines = slices.Insert(now.lines, 0, reason+"; the watch keeps trying")
		}
		hasFailed = true
		return !next(now)
	})
	if err != nil && ctx.Err() == nil {
		next(step{err: err})
	}
	return err == nil
}

func (w *kafkaWatcher) stepWithoutBrokers(reason string) step {
	present, changes := w.status.next(observation{at: time.Now(), verdict: watchVerdict{undecided: []string{reason}}, obstacles: []string{"no broker answers"}})
	return step{
		lines: changes.lines, notices: changes.notices, metrics: present.writeMetrics,
		screen: func(time.Duration) string { return "\n" + present.screen() },
	}
}

func (w *kafkaWatcher) step(ctx context.Context, s *watch.State) step {
	w.last = s
	w.rounds++
	if w.copies != nil {
		w.copies.afterRound(ctx, s)
	}
	now := step{lines: w.story.Next(s), ready: w.rounds >= onceAtLeast && !s.Pending, isPending: s.Pending}
	if w.copies != nil {
		w.copies.addToStep(&now, s.At)
	}
	w.hangs.update()
	w.hangs.delay(&now)
	w.withheld = describeWithholdings(w.flags.options.Gate.Withholdings(), w.brokers.BrokerAt)
	w.withheld.delay(&now)
	// Nobody would see the status, which takes time and memory if a large cluster has many differences.
	if w.flags.once && w.flags.listen == "" {
		return now
	}
	return w.withStatus(ctx, now)
}

// withStatus adds all that follows from the present verdict to a step: alarms, the screen and the metrics.
func (w *kafkaWatcher) withStatus(ctx context.Context, now step) step {
	s := w.last
	compared := &kafkacompare.Present{HasCompared: true}
	if w.copies != nil {
		compared = w.copies.comparison.Present()
	}
	present, changes := w.status.next(w.observe(compared, now))
	folders, err := w.record(ctx, changes.alarmChanges)
	if err != nil {
		now.lines = append(now.lines, "--store failed: "+err.Error())
	}
	announcer{system: "kafka", cluster: w.brokers.Cluster, now: present.at, findings: s.Findings, folders: folders}.announce(&now, changes.alarmChanges)
	now.lines = append(now.lines, changes.lines...)
	now.notices = append(now.notices, changes.notices...)
	now.screen = func(lasted time.Duration) string { return "\n" + w.describeCluster(lasted) + "\n" + present.screen() }
	now.metrics = present.writeMetrics
	// Until then, the zeros in the other metrics would only mean that nobody has looked.
	if w.rounds >= onceAtLeast && compared.HasCompared {
		hungNodes := len(w.hangs.confirmed)
		now.metrics = func(to io.Writer) error {
			return errors.Join(present.writeMetrics(to), w.writeDetails(to, present.cluster, s, hungNodes))
		}
	}
	return now
}

// record keeps the evidence for --store, and returns the folders of the alarms that began or ended, by their keys.
func (w *kafkaWatcher) record(ctx context.Context, changes alarmChanges) (map[string]string, error) {
	if w.flags.store == "" {
		return nil, nil
	}
	changed := xslices.ConvertAll(changes.raised, func(a alarm) watch.Alarm {
		return watch.Alarm{Key: a.key, Text: a.cause.Text, Findings: a.selectFindings(w.last.Findings)}
	})
	for _, a := range changes.resolved {
		changed = append(changed, watch.Alarm{Key: a.key, Over: true})
	}
	return w.evidence.Next(ctx, w.last, changed)
}

// writeDetails writes the metrics that show single brokers and fields. Another goroutine calls it.
func (w *kafkaWatcher) writeDetails(to io.Writer, cluster string, s *watch.State, hungNodes int) error {
	err := errors.Join(s.WriteMetrics(to, cluster), writeHungNodes(prometheus.NewWriter(to, metricsPrefix, "cluster", cluster), hungNodes))
	if w.copies == nil {
		return err
	}
	return errors.Join(err, w.copies.comparison.WriteMetrics(to))
}

func (w *kafkaWatcher) describeCluster(lasted time.Duration) string {
	mode := "ZooKeeper"
	if w.brokers.KRaft {
		mode = "KRaft"
	}
	return fmt.Sprintf("cluster: %s (%s), brokers: %d, topics: %d, partitions: %d, watched for %v",
		w.brokers.Cluster, mode, len(w.last.Brokers), w.last.Topics, w.last.Partitions, lasted.Round(time.Second))
}

func (w *kafkaWatcher) close(c *cobra.Command) {
	if w.brokers == nil {
		return
	}
	if failed := w.evidence.Close(context.WithoutCancel(c.Context())); failed != nil {
		fmt.Fprintln(c.ErrOrStderr(), "--store failed:", failed)
	}
	if w.copies != nil {
		w.copies.close()
	}
	_ = w.brokers.Close()
}
