package kafka

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// slowBrokerTimeout is how long to wait for the other brokers once one has responded.
const slowBrokerTimeout = 50 * time.Millisecond

// leaderWatch tracks the real leader of each partition of a topic during a run. No single broker
// can be trusted for that: one that is cut off names old leaders, and one that is paused does not
// respond. So it queries all brokers, and keeps the answer with the highest leader epoch.
type leaderWatch struct {
	topic   string
	brokers map[protocol.ID]*broker
	// pending counts the requests in flight.
	pending sync.WaitGroup

	mu sync.Mutex
	// busy is true for a broker that has not responded to its last request yet.
	busy map[protocol.ID]bool
	// leaders has the leader of each partition, with the epoch in which that leader was first seen.
	// A change of replicas raises the epoch too, and must not look like a new election.
	leaders []systems.Leader
	// epochs has the highest leader epoch seen for each partition.
	epochs []int32
	// vacant is true for a partition that has been without a leader since its entry in leaders. Its
	// next leader then counts as newly elected, even if it is the same broker.
	vacant []bool
}

// newLeaderWatch returns a leaderWatch for the topic that l describes, which has l.count
// partitions. The caller must close it.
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

// currentLeaders queries the brokers, and returns the leader of each partition, by partition index.
// It fails if no broker responds.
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

// queryBrokers sends a Metadata request to each broker that is not busy. It returns a channel with
// one result for each request, and the number of requests. A response is merged even if the caller
// has stopped waiting.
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

// mergeMetadata updates the leaders from one broker's response, and ignores partitions for which
// the broker has an old epoch. The caller must hold w.mu.
func (w *leaderWatch) mergeMetadata(r *kmsg.MetadataResponse) {
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			i := int(p.Partition)
			if i < 0 || i >= len(w.leaders) || p.LeaderEpoch < w.epochs[i] {
				continue
			}
			// A negative id means "no leader". Believe that only if the epoch is new, because a
			// broker also reports no leader if it merely lacks the leader's address.
			if p.Leader < 0 {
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
