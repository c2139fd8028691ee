package kafkacompare

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

const (
	// idlePasses is the time between two passes while nothing is pending, in intervals.
	idlePasses = 10
	// fullPassShare limits the load on a large cluster: full passes take at most one part in this many of the time.
	fullPassShare = 5
	// retryTimeout is how long --once waits for a copy that does not answer, as during an election.
	retryTimeout = 10 * time.Second
)

// Watch compares the copies in the background. Its methods may be called while Run is running.
type Watch struct {
	options Options

	mu     sync.Mutex
	roster Roster
	// first and last are nil until a pass has ended.
	first, last *passStatus
	passes      int
	history     history
	// lines are those that TakeLines has not returned yet.
	lines []string
	// present is what Present has returned, until the next pass or a change of the roster.
	present *Present
	err     error
}

// NewWatch returns a watch that has not started.
func NewWatch(o Options) *Watch {
	return &Watch{options: o, history: newHistory(o.MaxDelay)}
}

// SetRoster says which brokers the next pass asks.
func (w *Watch) SetRoster(roster Roster) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !maps.Equal(roster.Addresses, w.roster.Addresses) {
		w.present = nil
	}
	w.roster = roster
}

// UnlistedBrokers returns what the last pass has learned about registered brokers that have no address in the roster: the
// addresses of those that answer, and the ids of those that do not.
func (w *Watch) UnlistedBrokers() (answering map[int32]string, silent map[int32]bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last == nil {
		return nil, nil
	}
	return w.last.unlisted.answering, w.last.unlisted.silent
}

// Run does passes until ctx is over, or until the first pass shows that the options are wrong.
func (w *Watch) Run(ctx context.Context) {
	c := newComparer(w.options)
	defer c.close()
	var nextFullPass time.Time
	for {
		began := time.Now()
		within := c.openScope()
		within.isFull = c.last.needsFullPass || !began.Before(nextFullPass)
		s := c.runPass(ctx, w.currentRoster(), within)
		if ctx.Err() != nil || !w.publishStatus(s) {
			return
		}
		idleTime := idlePasses * w.options.Interval
		if within.isFull {
			nextFullPass = began.Add(max(idleTime, fullPassShare*time.Since(began)))
		}
		pause := idleTime
		if s.isPending() || s.isIncomplete() || s.needsFullPass || s.stuck.hasYoungThing() || w.awaitsVoters() {
			pause = w.options.Interval
		}
		if !sleep.For(ctx, pause) {
			return
		}
	}
}

func (w *Watch) currentRoster() Roster {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.roster
}

// publishStatus publishes a status, and reports whether the watch can go on.
func (w *Watch) publishStatus(s *passStatus) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.first == nil {
		unusable := slices.IndexFunc(s.failures, isUnusable)
		if unusable >= 0 {
			w.err = s.failures[unusable]
			return false
		}
		w.first = s
	}
	w.last = s
	w.passes++
	w.present = nil
	w.lines = append(w.lines, w.history.next(s)...)
	return true
}

// Err returns why the watch could not start, or nil.
func (w *Watch) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// TakeLines returns what has changed since it was last called, apart from the causes.
func (w *Watch) TakeLines() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	lines := w.lines
	w.lines = nil
	return lines
}

// awaitsVoters reports whether a voter that was stopped just before the watch could still look healthy. Only Run may call it
// without holding mu.
func (w *Watch) awaitsVoters() bool {
	return w.last.hasQuorum && w.last.at-w.first.at <= maxVoterDelay
}

// IsReady reports whether the present state has a verdict that more passes would not improve.
func (w *Watch) IsReady() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last == nil {
		return false
	}
	if w.last.migration.isDecided() {
		return true
	}
	waited := w.last.at - w.first.at
	if w.last.isPending() {
		// Differences that keep changing are never confirmed. The verdict is then undecided.
		return w.passes > idlePasses && waited > 2*max(w.options.MaxDelay, kafkameta.MaxISRDelay)
	}
	isComplete := !w.last.isIncomplete() && !w.last.stuck.hasYoungThing() && !w.awaitsVoters()
	return !w.last.needsFullPass && (isComplete || waited >= retryTimeout)
}

// IsPending reports whether no pass has ended yet, or the last has found something that may still turn out to be wrong or stuck.
func (w *Watch) IsPending() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last == nil || w.last.isPending() || w.last.awaitsAnswers() || w.last.stuck.hasYoungThing() || w.awaitsVoters()
}
