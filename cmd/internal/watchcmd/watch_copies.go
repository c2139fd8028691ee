package watchcmd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

// This file connects "watch kafka" to package kafkacompare. The basic watch polls the brokers in
// rounds, and compares only whom they name as partition leaders. Unless --all-metadata=false is
// given, it also compares whole copies of the metadata: each broker's, ZooKeeper's, and
// the KRaft metadata log.

// copyWatch runs that comparison in its own goroutine, because reading a large ZooKeeper takes far
// longer than a round. It learns the brokers' addresses from the rounds, and adds its findings to
// their output.
type copyWatch struct {
	comparison *kafkacompare.Watch
	brokers    *kafka.Watcher
	// hasOtherCopy is set if ZooKeeper or the metadata log is compared.
	hasOtherCopy bool
	stop         func() // nil until the first round
}

func newCopyWatch(o kafkacompare.Options, brokers *kafka.Watcher, gate *inflight.Gate) *copyWatch {
	o.ClusterID = brokers.Cluster
	o.IdentifyBroker = func(id int32, address string) { kafka.IdentifyBroker(gate, o.ClusterID, id, address) }
	return &copyWatch{comparison: kafkacompare.NewWatch(o), brokers: brokers, hasOtherCopy: o.ConnectZooKeeper != nil || o.Controllers != nil}
}

// afterRound is called after each round, with the state of the basic watch. It updates the list of
// brokers, and starts the comparison on the first call.
func (w *copyWatch) afterRound(ctx context.Context, s *watch.State) {
	// The field Blind says why the basic watch cannot tell whether the brokers agree. With a single
	// broker it is always set, since there is no second broker to compare with. But if that broker
	// answers and has topics, we can compare it with ZooKeeper or the metadata log. So clear the
	// field.
	singleBrokerAnswers := len(s.Brokers) == 1 && s.Brokers[0].Silence == ""
	if w.hasOtherCopy && singleBrokerAnswers && s.Topics > 0 {
		s.Blind = ""
	}
	w.exchangeBrokers(s)
	if w.stop == nil {
		w.stop = background.Start(ctx, w.comparison.Run)
	}
}

// exchangeBrokers lets the rounds and the comparison ask the same brokers. The rounds know those that other brokers name, and
// the comparison finds the fenced ones.
func (w *copyWatch) exchangeBrokers(s *watch.State) {
	roster := kafkacompare.Roster{Addresses: w.brokers.Addresses(), Unlocated: map[int32]bool{}, ChoosesLeadersPerClient: s.ChoosesLeadersPerClient}
	answering, silent := w.comparison.UnlistedBrokers()
	for i := range s.Brokers {
		broker := &s.Brokers[i]
		if broker.NotAsked {
			roster.Unlocated[broker.ID] = true
		}
		if broker.NotAsked && silent[broker.ID] {
			broker.NotAsked = false
			broker.Silence = "it was asked at its registered address"
		}
	}
	for id, address := range answering {
		w.brokers.AddBroker(id, address)
	}
	w.comparison.SetRoster(roster)
}

// addToStep adds the comparison's lines and its progress to what the watch is about to show after a round. lasted
// is how long the watch has been running.
func (w *copyWatch) addToStep(current *step, lasted time.Duration) {
	current.lines = append(current.lines, w.comparison.TakeLines()...)
	// With --once, the watch prints its verdict as soon as the field ready is true. That needs both
	// the rounds and the comparison to be done. The rounds count as done after onceAtMost at the
	// latest. The comparison has no such limit, so the field waiting tells the user how far it is.
	roundsAreDone := current.ready || lasted >= onceAtMost
	current.ready = roundsAreDone && w.comparison.IsReady()
	current.isPending = current.isPending || w.comparison.IsPending()
	current.waiting = w.comparison.Progress()
	current.err = w.comparison.Err()
}

func (w *copyWatch) close() {
	if w.stop != nil {
		w.stop()
	}
}

// addComparison merges the comparison's verdict into v, the verdict of the rounds, apart from what is wrong.
func (v *watchVerdict) addComparison(compared kafkacompare.Verdict) {
	v.holds = []string{compared.Holds} // replaces the rounds' statement, since the comparison covers leaders too
	v.compared = compared.Compared
	v.undecided = slices.Concat(compared.Open, v.undecided)
	v.notChecked = slices.Concat(compared.NotChecked, v.notChecked)
	v.details.Phase = string(compared.Phase)
	v.details.PhaseDescription = compared.Phase.Description()
	v.migration = compared.Migration
	v.details.Rollback = compared.Rollback
	v.details.Differences = compared.Differences
	v.details.LostTopics = compared.LostTopics
	for _, h := range compared.Hazards {
		v.details.Hazards = append(v.details.Hazards, reports.WatchHazard{Kind: string(h.Kind), Text: h.Text, Remedy: cmp.Or(h.Remedy, kafkameta.NoSafeRemedy)})
	}
	for _, r := range compared.Reservations {
		reservation := reports.WatchReservation{Kind: string(r.Kind), Text: r.Text, Explanation: r.Explanation, Remedy: r.Remedy}
		for _, item := range r.Items {
			reservation.Items = append(reservation.Items, reports.StuckItem{Name: item.Name, Seconds: item.Age.Round(time.Second).Seconds()})
		}
		v.details.Reservations = append(v.details.Reservations, reservation)
	}
}
