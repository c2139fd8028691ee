package failover

import (
	"context"
	"maps"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// writeRound is one write at each node that has a spare writer. The lock of the Watch guards unsent.
type writeRound struct {
	unsent   map[string]bool // by node
	outcomes chan histories.Type
}

// WriteAtEveryNode has a spare client at each node send one write, and reports whether any of them succeeded. The
// ordinary writers may all be at other nodes than the new leader. Their failures alone do not show that a cluster
// has not recovered.
func (w *Watch) WriteAtEveryNode(ctx context.Context) bool {
	round := w.beginRound()
	defer w.endRound()
	// A spare client may first have to wait for an earlier write.
	expired := time.After(2 * max(w.timeout, minDefaultTimeout))
	for range cap(round.outcomes) {
		select {
		case outcome := <-round.outcomes:
			if outcome == histories.OK {
				return true
			}
		case <-expired:
			return false
		case <-ctx.Done():
			return false
		}
	}
	return false
}

func (w *Watch) beginRound() *writeRound {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.round = &writeRound{unsent: maps.Clone(w.writingNodes), outcomes: make(chan histories.Type, len(w.writingNodes))}
	for _, s := range w.scopes {
		s.changed.wakeAll()
	}
	return w.round
}

func (w *Watch) endRound() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.round = nil
}

// joinRound reports whether a spare writer has to send its node's write now. The caller holds the lock.
func (w *Watch) joinRound(s *spareClient) bool {
	if w.round == nil || !w.round.unsent[s.Node] {
		return false
	}
	delete(w.round.unsent, s.Node)
	s.round = w.round
	return true
}

// finishRound reports the outcome of a client's operation, if that belonged to a round.
func (s *spareClient) finishRound() {
	if s.round != nil {
		s.round.outcomes <- s.outcome
		s.round = nil
	}
}
