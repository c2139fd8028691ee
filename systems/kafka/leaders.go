package kafka

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// slowBrokerTimeout is how long the other brokers are waited for once one has answered.
const slowBrokerTimeout = 50 * time.Millisecond

// leaderWatch asks all brokers who leads the partitions of a topic, and keeps the answers with the
// newest leader epoch. A broker that is cut off names old leaders, and one that is paused none.
type leaderWatch struct {
	topic   string
	brokers map[protocol.ID]*broker
	pending sync.WaitGroup

	mu   sync.Mutex
	busy map[protocol.ID]bool // has not answered the last question yet
	// leaders have the epoch in which each was first seen, since a change of the replicas raises it too.
	leaders []systems.Leader
	epochs  []int32 // the newest
	vacant  []bool  // it has had no leader since
}

func newLeaderWatch(l *logs) *leaderWatch {
	w := &leaderWatch{
		topic: l.topic, brokers: map[protocol.ID]*broker{}, busy: map[protocol.ID]bool{},
		leaders: make([]systems.Leader, l.count), vacant: make([]bool, l.count), epochs: make([]int32, l.count),
	}
	for _, id := range l.brokers {
		w.brokers[id] = &broker{newRequests(l.at, l.access, "watcher"), id, l.access.scaleTimeout(askTimeout)}
	}
	return w
}

// currentLeaders returns the leader of each partition. It fails if no broker answers.
func (w *leaderWatch) currentLeaders(ctx context.Context) ([]systems.Leader, error) {
	results, outstanding := w.queryBrokers(context.WithoutCancel(ctx))
	var stopWaiting <-chan time.Time // nil until a broker has answered
	errs := errors.New("no broker says who leads")
	for outstanding > 0 {
		select {
		case err := <-results:
			outstanding--
			errs = errors.Join(errs, err)
			if err == nil && stopWaiting == nil {
				stopWaiting = time.After(slowBrokerTimeout)
			}
		case <-stopWaiting:
			outstanding = 0
		case <-ctx.Done():
			outstanding = 0
		}
	}
	if stopWaiting == nil {
		return nil, errors.Join(errs, ctx.Err())
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.leaders), nil
}

// queryBrokers asks the brokers that are not busy. An answer counts even if it comes late.
func (w *leaderWatch) queryBrokers(ctx context.Context) (_ <-chan error, sent int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	results := make(chan error, len(w.brokers))
	for id, b := range w.brokers {
		if w.busy[id] {
			continue
		}
		w.busy[id] = true
		sent++
		w.pending.Go(func() {
			r, err := b.metadataOf(ctx, w.topic)
			w.mu.Lock()
			defer w.mu.Unlock()
			if err == nil {
				w.mergeMetadata(r)
			}
			w.busy[id] = false
			results <- err
		})
	}
	return results, sent
}

func (w *leaderWatch) mergeMetadata(r *kmsg.MetadataResponse) {
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			i := int(p.Partition)
			if i < 0 || i >= len(w.leaders) || p.LeaderEpoch < w.epochs[i] {
				continue
			}
			if p.Leader < 0 { // in the same epoch, a broker says so of a leader whose address it lacks
				w.vacant[i] = w.vacant[i] || p.LeaderEpoch > w.epochs[i]
			} else if node := brokerName(p.Leader); node != w.leaders[i].Node || w.vacant[i] {
				w.leaders[i] = systems.Leader{Node: node, Epoch: histories.At(int64(p.LeaderEpoch))}
				w.vacant[i] = false
			}
			w.epochs[i] = p.LeaderEpoch
		}
	}
}

func (w *leaderWatch) close() error {
	w.pending.Wait()
	return systems.Each(w.brokers, func(b *broker) error { return b.Close() })
}
