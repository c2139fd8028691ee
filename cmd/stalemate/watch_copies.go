package main

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/kafkacompare"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems/kafka"
	"github.com/stalemate-io/stalemate/systems/kafka/watch"
)

// copyWatch compares all of Kafka's metadata beside the rounds that ask the brokers who leads. It has a pace of its own,
// because reading a large ZooKeeper takes far longer than a round. The rounds tell it which brokers there are.
type copyWatch struct {
	comparison *kafkacompare.Watch
	brokers    *kafka.Watcher
	// hasOtherCopy is set if ZooKeeper or the metadata log is compared.
	hasOtherCopy bool
	stop         context.CancelFunc // nil until the first round
	running      sync.WaitGroup
}

func newCopyWatch(o kafkacompare.Options, brokers *kafka.Watcher) *copyWatch {
	o.ClusterID = brokers.Cluster
	return &copyWatch{comparison: kafkacompare.NewWatch(o), brokers: brokers, hasOtherCopy: o.ConnectZooKeeper != nil || o.Controllers != nil}
}

// afterRound passes on the brokers, and starts the comparison after the first round.
func (w *copyWatch) afterRound(ctx context.Context, s *watch.State) {
	// The rounds have nothing to compare the only broker of a cluster with, but the comparison has.
	if w.hasOtherCopy && len(s.Brokers) == 1 && s.Brokers[0].Silence == "" && s.Topics > 0 {
		s.Blind = ""
	}
	w.comparison.SetBrokers(w.brokers.Addresses())
	if w.stop == nil {
		ctx, w.stop = context.WithCancel(ctx)
		w.running.Go(func() { w.comparison.Run(ctx) })
	}
}

// addToStep adds what the comparison has found since the previous step.
func (w *copyWatch) addToStep(now *step, lasted time.Duration) {
	changes := w.comparison.TakeChanges()
	now.lines = append(now.lines, changes.Lines...)
	for _, notice := range changes.Notices {
		now.notices = append(now.notices, w.noticeOf(notice))
	}
	now.ready = (now.ready || lasted >= onceAtMost) && w.comparison.IsReady()
	now.waiting = w.comparison.Progress()
	now.err = w.comparison.Err()
	rounds := *now
	now.metrics = func(to io.Writer) error { return errors.Join(rounds.metrics(to), w.comparison.WriteMetrics(to)) }
	now.screen = func(lasted time.Duration) string { return rounds.screen(lasted) + "\n" + w.comparison.Screen() }
}

// noticeOf returns what a user's command is told about an alarm of the comparison.
func (w *copyWatch) noticeOf(n kafkacompare.Notice) notify.Notice {
	notice := notify.Notice{
		Event: notify.Event(n.Event), Key: n.Key, System: "kafka", Cluster: w.brokers.Cluster, Text: n.Text, Proof: n.Proof, Time: time.Now(),
	}
	switch {
	case n.Differences != nil:
		notice.Details = n.Differences
	case n.Hazards != nil:
		notice.Details = n.Hazards
	}
	return notice
}

func (w *copyWatch) close() {
	if w.stop != nil {
		w.stop()
	}
	w.running.Wait()
}

// addToVerdict adds the verdict of the comparison to the verdict of the rounds.
func (w *copyWatch) addToVerdict(v *watchVerdict, sinceStart bool) {
	compared := w.comparison.Verdict(sinceStart)
	v.holds = compared.Holds // this includes who leads
	v.violations = append(compared.Wrong, v.violations...)
	v.undecided = append(compared.Open, v.undecided...)
	v.notChecked = append(compared.NotChecked, v.notChecked...)
	if len(v.violations) > 0 { // a failure would hide that a copy was not read
		v.notChecked = append(compared.Gaps, v.notChecked...)
	}
	v.details.Phase = string(compared.Phase)
	v.details.PhaseDescription = compared.Phase.Description()
	v.details.Rollback = compared.Rollback
	v.details.Differences = compared.Differences
	for _, h := range compared.Hazards {
		v.details.Hazards = append(v.details.Hazards, reports.WatchHazard{Kind: string(h.Kind), Text: h.Text, Remedy: h.Remedy})
	}
}
