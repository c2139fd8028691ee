package experiment

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// KafkaEvidence keeps the minutes around each alarm of a watch of Kafka as a run: its clients ask
// every broker who leads a few of the affected partitions. The run starts with the newest leaders
// from before.
type KafkaEvidence struct {
	evidence
	watcher  *kafka.Watcher
	recent   watch.Recent
	restored int
}

// evidencePartitions is how many partitions a run is about, at most.
const evidencePartitions = 10

// NewKafkaEvidence returns an empty one for a watcher, before that runs. pageAfter is how long a
// broker may be behind before there is an alarm.
func NewKafkaEvidence(store string, w *kafka.Watcher, pageAfter time.Duration) *KafkaEvidence {
	return &KafkaEvidence{
		evidence: evidence{store: store, name: "watch-kafka"}, watcher: w,
		recent: watch.Recent{Keep: cmp.Or(pageAfter, 45*time.Second) + evidenceAround},
	}
}

// Heard receives the answers of a round.
func (e *KafkaEvidence) Heard(r watch.Round) { e.recent.Add(r) }

// Next records the last round, after it was judged. It returns the folders of alarms that began, by
// their key; what is not about leaders has none. An error ends the recording that it is about.
func (e *KafkaEvidence) Next(ctx context.Context, s *watch.State, changed []watch.Alarm) (folders map[string]string, err error) {
	if s.Restored > e.restored { // what was newest before is no longer
		last := e.recent.Rounds[len(e.recent.Rounds)-1]
		e.restored, e.recent = s.Restored, watch.Recent{Keep: e.recent.Keep, Rounds: []watch.Round{last}}
	}
	now := e.watcher.Began.Add(s.At)
	err = e.follow(ctx, now)
	folders = map[string]string{}
	for i := range changed {
		a := &changed[i]
		folder, failed := e.alarm(now, a.Key, a.Over, func() (*exhibit, error) { return e.begin(a) })
		err = errors.Join(err, failed)
		if folder != "" {
			folders[a.Key] = folder
		}
	}
	return folders, err
}

// Close ends and judges what is still being recorded.
func (e *KafkaEvidence) Close(ctx context.Context) error { return e.close(ctx) }

// begin creates the run of an alarm, with all rounds so far.
func (e *KafkaEvidence) begin(a *watch.Alarm) (*exhibit, error) {
	places := e.recent.Affected(a, evidencePartitions)
	if len(places) == 0 {
		return nil, nil
	}
	mode := kafka.ZooKeeper
	if e.watcher.KRaft {
		mode = kafka.KRaft
	}
	first := e.recent.Rounds[0].Asked
	began := e.watcher.Began.Add(first)
	promises := map[string]string{}
	for _, p := range kafka.Paths() {
		promises[string(p)] = string(verdicts.Linearizable)
	}
	x, err := e.create(runs.Info{
		System: string(mode), Model: "leadership", Promises: promises, Settings: map[string]string{"cluster": e.watcher.Cluster}, Started: began,
	}, a.Text, folder.CreateClients)
	if err != nil {
		return nil, err
	}
	w := &leadershipWitness{alarm: a.Key, run: x.run, recent: &e.recent, places: places, first: first, out: bufio.NewWriter(x.file), clients: map[asked]*histories.Client{}}
	w.rec = histories.NewRecorderAt(w.out, func() int64 { return int64(w.now) })
	x.witness = w
	err = folder.KeepBeginning(x.run, clock.Moment{Mono: clock.Now() - time.Since(began), Wall: began.Round(0)})
	for _, p := range places {
		if c, known := e.recent.Before(p); known {
			w.record([]watch.Claim{c}, first, first)
		}
	}
	for i := range e.recent.Rounds {
		err = errors.Join(err, w.round(&e.recent.Rounds[i]))
	}
	if err != nil {
		return nil, errors.Join(err, x.file.Close())
	}
	return x, nil
}

// leadershipWitness records what brokers say about some partitions.
type leadershipWitness struct {
	alarm   string
	run     *runs.Run
	recent  *watch.Recent
	places  []watch.Place
	first   time.Duration // when the first round was asked
	out     *bufio.Writer
	rec     *histories.Recorder
	now     time.Duration // of the next event
	clients map[asked]*histories.Client
}

// asked is one question that is asked in every round.
type asked struct {
	watch.Place
	broker int32
	serves bool
}

func (w *leadershipWitness) shows(alarm string) bool { return alarm == w.alarm }

// follow records the last round.
func (w *leadershipWitness) follow() error { return w.round(&w.recent.Rounds[len(w.recent.Rounds)-1]) }

// round records a round. All its questions were open until the last answer had arrived.
func (w *leadershipWitness) round(r *watch.Round) error {
	w.record(r.Claims(w.places), r.Asked, r.Arrived)
	return errors.Join(w.rec.Err(), w.out.Flush())
}

func (w *leadershipWitness) record(claims []watch.Claim, from, to time.Duration) {
	open := make([]*histories.Pending, len(claims))
	w.now = from - w.first
	for i, c := range claims {
		who := asked{c.Place, c.Broker, c.Serves}
		if w.clients[who] == nil {
			w.clients[who] = w.rec.Client()
		}
		path := protocol.ReadBroker
		if c.Serves {
			path = protocol.ReadRole
		}
		key := protocol.Partition{Topic: c.Topic, Index: c.Place.Partition}
		open[i] = w.clients[who].Invoke(histories.Event{F: "read", Key: histories.String(key.String()), Node: fmt.Sprint("b", c.Broker), Path: string(path)})
	}
	w.now = to - w.first
	for i, c := range claims {
		open[i].OK(histories.Event{Value: leadership.Value(c.Leader, c.Epoch), Version: histories.At(int64(c.Epoch))})
	}
}

// finish completes the history with the changes of leaders that clients saw.
func (w *leadershipWitness) finish() error {
	if err := errors.Join(w.rec.Close(), w.out.Flush()); err != nil {
		return err
	}
	truth, err := folder.ObservedChanges(w.run)
	if err == nil {
		_, err = folder.CompleteHistory(w.run, truth)
	}
	return err
}
