package raft

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Watch checks Raft's safety properties (Raft, figure 3) in a quorum and its observers.
// Call Observe for a replica after each of its steps.
//
//   - election safety: each epoch has at most one leader;
//   - log matching: if two logs contain a batch with the same offset and epoch, they are
//     the same up to it;
//   - leader completeness: a new leader's log contains every committed record;
//   - state-machine safety: two replicas never commit different records at the same offset;
//   - the high watermark never goes back while a replica runs.
type Watch struct {
	leaders   map[int32]elected
	newest    int32 // highest epoch that had a leader
	known     map[batchID]*watched
	committed []Committed
	replicas  map[node.ID]*seen
}

// Committed is a committed batch, with the times when the watch first saw it in a log and
// first saw it committed.
type Committed struct {
	Batch       *epochlog.Batch
	Appended    time.Duration
	CommittedAt time.Duration
}

type elected struct {
	leader node.ID
	at     time.Duration
}

// batchID identifies a batch. If each ID always has the same content and the same
// predecessor, log matching follows by induction.
type batchID struct {
	base  int64
	epoch int32
}

type watched struct {
	batch    *epochlog.Batch
	previous batchID
	appended time.Duration
}

// seen is how far a replica has been checked since it booted.
type seen struct {
	replica *Replica
	hw, end int64
	cuts    int
	leader  int32 // the last epoch in which it was checked as the leader
}

// NewWatch returns a watch for a quorum that has not started yet.
func NewWatch() *Watch {
	return &Watch{
		leaders: map[int32]elected{}, known: map[batchID]*watched{}, replicas: map[node.ID]*seen{},
	}
}

// Elections returns how many leaders were elected so far.
func (w *Watch) Elections() int { return len(w.leaders) }

// Committed returns all committed batches from offset 0 on, including those that replicas
// have replaced with a snapshot. The caller must not change it.
func (w *Watch) Committed() []Committed { return w.committed }

// Observe returns an error if a replica violates one of the properties. It is fast if the
// replica has not changed.
func (w *Watch) Observe(now time.Duration, r *Replica) error {
	s := w.replicas[r.self]
	if s == nil || s.replica != r {
		s = &seen{replica: r, leader: -1, hw: r.snapshot.id.End}
		w.replicas[r.self] = s
	}
	if r.err != nil {
		return fmt.Errorf("replica halted: %w", r.err)
	}
	if r.log.End() != s.end || r.log.Cuts() != s.cuts {
		if err := w.logMatching(now, r, s); err != nil {
			return err
		}
	}
	if r.hw != s.hw {
		if err := w.stateMachineSafety(now, r, s); err != nil {
			return err
		}
	}
	if r.role == Leader && r.quorum.Epoch != s.leader {
		s.leader = r.quorum.Epoch
		if err := w.electionSafety(now, r); err != nil {
			return err
		}
		return w.leaderCompleteness(r)
	}
	return nil
}

func (w *Watch) electionSafety(now time.Duration, r *Replica) error {
	epoch := r.quorum.Epoch
	if e, ok := w.leaders[epoch]; ok && e.leader != r.self {
		return fmt.Errorf("election safety: epoch %d has two leaders, %s and %s", epoch, e.leader, r.self)
	}
	w.leaders[epoch] = elected{r.self, now}
	w.newest = max(w.newest, epoch)
	return nil
}

func (w *Watch) logMatching(now time.Duration, r *Replica, s *seen) error {
	from := max(s.end, r.log.Start())
	if r.log.Cuts() != s.cuts {
		from = r.log.Start()
	}
	previous := idBefore(r.log, from)
	for b := r.log.At(from); b != nil; b = r.log.At(b.End()) {
		id := batchID{b.Base, b.Epoch}
		k := w.known[id]
		switch {
		case k == nil:
			w.known[id] = &watched{b, previous, now}
		case !k.batch.Equal(b):
			return fmt.Errorf("log matching: %s holds another batch at offset %d of epoch %d than others", r.self, b.Base, b.Epoch)
		case previous.base >= 0 && k.previous.base >= 0 && k.previous != previous:
			return fmt.Errorf("log matching: at %s the batch at offset %d of epoch %d follows one of epoch %d, elsewhere one of epoch %d",
				r.self, b.Base, b.Epoch, previous.epoch, k.previous.epoch)
		case k.previous.base < 0:
			k.previous = previous
		}
		previous = id
	}
	s.end, s.cuts = r.log.End(), r.log.Cuts()
	return nil
}

// idBefore returns the ID of the batch that ends at the offset, or base -1 if the log does
// not have it.
func idBefore(l *epochlog.Log, offset int64) batchID {
	if b := l.Before(offset); b != nil {
		return batchID{b.Base, b.Epoch}
	}
	return batchID{-1, epochlog.NoEpoch}
}

func (w *Watch) stateMachineSafety(now time.Duration, r *Replica, s *seen) error {
	if r.hw < s.hw {
		return fmt.Errorf("high watermark of %s went back from %d to %d", r.self, s.hw, r.hw)
	}
	for at := max(s.hw, r.log.Start()); at < r.hw; {
		b := r.log.At(at)
		if b == nil {
			return fmt.Errorf("high watermark of %s is %d, and its log has no batch at offset %d", r.self, r.hw, at)
		}
		if err := w.commit(now, r, b); err != nil {
			return err
		}
		at = b.End()
	}
	s.hw = r.hw
	return nil
}

// commit compares a batch with the committed log, or adds it at the end.
func (w *Watch) commit(now time.Duration, r *Replica, b *epochlog.Batch) error {
	switch end := w.end(); {
	case b.Base > end:
		return w.catchUp(now, r, b)
	case b.Base == end:
		w.add(now, b)
		return nil
	}
	if c := w.at(b.Base); c == nil || !c.Equal(b) {
		return fmt.Errorf("state-machine safety: %s has committed offset %d of epoch %d, where another batch was committed before", r.self, b.Base, b.Epoch)
	}
	return nil
}

func (w *Watch) add(now time.Duration, b *epochlog.Batch) {
	appended := now
	if k := w.known[batchID{b.Base, b.Epoch}]; k != nil {
		appended = k.appended
	}
	w.committed = append(w.committed, Committed{b, appended, now})
}

// catchUp adds a batch to the committed log, together with those before it that are missing
// there. The replica has committed these and replaced them with a snapshot in one step.
func (w *Watch) catchUp(now time.Duration, r *Replica, b *epochlog.Batch) error {
	chain := []*epochlog.Batch{b}
	for first := b; first.Base > w.end(); {
		k := w.known[batchID{first.Base, first.Epoch}]
		if k == nil || w.known[k.previous] == nil {
			return fmt.Errorf("%s has committed up to offset %d, and nobody was seen to hold what comes before offset %d", r.self, b.End(), first.Base)
		}
		first = w.known[k.previous].batch
		chain = append(chain, first)
	}
	for _, c := range slices.Backward(chain) {
		w.add(now, c)
	}
	return nil
}

func (w *Watch) end() int64 {
	if n := len(w.committed); n > 0 {
		return w.committed[n-1].Batch.End()
	}
	return 0
}

// at returns the committed batch that begins at the offset, or nil.
func (w *Watch) at(offset int64) *epochlog.Batch {
	i, found := slices.BinarySearchFunc(w.committed, offset, func(c Committed, offset int64) int {
		return cmp.Compare(c.Batch.Base, offset)
	})
	if found {
		return w.committed[i].Batch
	}
	return nil
}

// leaderCompleteness checks that a new leader's log contains every committed batch.
func (w *Watch) leaderCompleteness(r *Replica) error {
	for i := len(w.committed) - 1; i >= 0; i-- {
		c := w.committed[i].Batch
		if c.Base < r.log.Start() {
			return nil
		}
		if b := r.log.At(c.Base); b == nil || !b.Equal(c) {
			return fmt.Errorf("leader completeness: %s leads epoch %d without the committed batch at offset %d of epoch %d",
				r.self, r.quorum.Epoch, c.Base, c.Epoch)
		}
	}
	return nil
}

// Deposed reports whether a replica still acts as a leader although another was elected in
// a later epoch, and for how long. With check-quorum, a running replica resigns when its
// timeout has passed.
func (w *Watch) Deposed(now time.Duration, r *Replica) (time.Duration, bool) {
	if r.err != nil || r.role != Leader || r.quorum.Epoch >= w.newest {
		return 0, false
	}
	return now - w.leaders[w.newest].at, true
}
