package failover

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// watchInterval is how often a Watch looks for what changes with time alone.
const watchInterval = 10 * time.Millisecond

// Watch knows who leads, which nodes are under a fault, and which writes were acknowledged last.
// Its methods may be called from any goroutine.
type Watch struct {
	timeout time.Duration

	mu     sync.Mutex
	timing writeTiming
	writes WriteCounts

	faults []histories.Event // of the kinds that are in force
	hit    []string          // the targets of the faults in force
	alert  time.Time         // until when clients may still wait for a node that was hit

	sent  map[histories.Process]time.Time // of the operations in flight
	quiet time.Duration                   // for how long no fault could have had an effect

	// scopes has the leadership of each key that has a leader of its own, and under wholeCluster
	// the leadership of the cluster.
	scopes map[string]*leadershipScope

	writingNodes map[string]bool // have spare writers
	round        *writeRound     // nil unless WriteAtEveryNode is waiting
}

// wholeCluster stands for the cluster among the keys.
const wholeCluster = ""

// NewWatch returns a Watch for clients that wait for an answer for at most timeout.
func NewWatch(timeout time.Duration) *Watch {
	w := &Watch{timeout: timeout, sent: map[histories.Process]time.Time{}, scopes: map[string]*leadershipScope{}, writingNodes: map[string]bool{}}
	w.scopeOf(wholeCluster)
	return w
}

// scopeOf returns the leadership of a key, and begins to follow it if it is new.
func (w *Watch) scopeOf(key string) *leadershipScope {
	if w.scopes[key] == nil {
		w.scopes[key] = newScope(w)
	}
	return w.scopes[key]
}

// Observe takes the next event of the history. It is meant for Recorder.Observe.
func (w *Watch) Observe(e histories.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	switch {
	case e.Process == histories.Cluster:
		if len(histories.Terms([]histories.Event{e})) > 0 {
			w.noteTerm(keyName(e.Key), e.Node, now)
		}
	case !e.Process.IsClient():
		w.noteFaultEvent(e, now)
	case e.Type == histories.Invoke:
		w.sent[e.Process] = now
		if isWrite(&e) {
			w.timing.writing.wakeAll()
			w.eachWritten(&e, func(s *leadershipScope, _ string) { s.written = true })
		}
	default:
		sent := w.sent[e.Process]
		delete(w.sent, e.Process)
		if isWrite(&e) {
			w.writes.add(e.Type, now.Sub(sent), w.timeout)
		}
		if acknowledgesWrite(&e) {
			w.timing.noteAcknowledgedWrite(sent, now, len(w.sent))
			w.eachWritten(&e, func(s *leadershipScope, key string) { s.noteAcknowledgedWrite(e.Node, key, sent, now) })
		}
	}
}

// noteTerm takes the beginning of a term.
func (w *Watch) noteTerm(key, node string, now time.Time) {
	s := w.scopeOf(key)
	if key != wholeCluster && s.leader == "" {
		w.scopes[wholeCluster].written = false // the writes so far may have been of this key
	}
	if node != s.leader {
		s.setLeader(node, now)
	}
}

// eachWritten calls do with each key that an operation writes, and the leadership that the write
// goes through. That is the cluster's, unless the key has its own.
func (w *Watch) eachWritten(e *histories.Event, do func(s *leadershipScope, key string)) {
	var keys []string
	if len(w.scopes) > 1 {
		keys = logsSentTo(e)
	}
	if keys == nil {
		keys = []string{keyName(e.Key)}
	}
	for _, key := range keys {
		s := w.scopes[key]
		if s == nil || s.leader == "" {
			s = w.scopes[wholeCluster]
		}
		do(s, key)
	}
}

// noteFaultEvent takes an event of the nemesis.
func (w *Watch) noteFaultEvent(e histories.Event, now time.Time) {
	w.faults = append(w.faults, e)
	before := w.hit
	w.hit = nil
	spans := histories.FaultSpans(w.faults)
	inForce := map[string]bool{} // by name
	for _, f := range spans {
		if f.Stop == histories.Open {
			w.hit = append(w.hit, f.Targets...)
			inForce[f.Name] = true
		}
	}
	// Only the events of these faults are kept, or a long row of overlapping faults would be read again and again.
	w.faults = slices.DeleteFunc(w.faults, func(e histories.Event) bool {
		name, _ := lexicon.FaultMoment(e.F)
		return !inForce[name]
	})
	w.alert = now.Add(w.timeout)
	for _, s := range w.scopes {
		s.faultsChanged(before, now)
	}
}

// faultStillFelt reports whether a fault is in force, or clients may still be held up by one.
func (w *Watch) faultStillFelt(now time.Time) bool { return w.faults != nil || now.Before(w.alert) }

// Follow keeps the Watch up to date between events, until ctx is over.
func (w *Watch) Follow(ctx context.Context) {
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	for last := time.Now(); ; {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		w.mu.Lock()
		now := time.Now()
		if !w.faultStillFelt(now) {
			w.quiet += now.Sub(last)
		}
		for _, s := range w.scopes {
			s.applyPassedTime(now)
		}
		last = now
		w.mu.Unlock()
	}
}

// Replaced reports whether old leads nothing any more, and each leader has acknowledged a write.
// It is false until some leader is known.
func (w *Watch) Replaced(old string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	known := false
	for _, s := range w.scopes {
		if s.leader == "" {
			continue
		}
		if s.leader == old || !s.leaderHasServed() {
			return false
		}
		known = true
	}
	return known
}

// KeyLeaders returns the last known leader of each key that has one of its own.
func (w *Watch) KeyLeaders() map[string]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	leaders := map[string]string{}
	for key, s := range w.scopes {
		if key != wholeCluster && s.leader != "" {
			leaders[key] = s.leader
		}
	}
	return leaders
}

// Electing reports whether a new leader of the cluster is expected and has not been noticed yet.
// The channel is closed when that may have changed.
func (w *Watch) Electing() (bool, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.scopes[wholeCluster]
	// A successor may acknowledge writes before it is noticed.
	return s.vacant || s.leaving[s.leader] != nil, s.changed.next()
}

// Steady returns for how long the same leaders have acknowledged writes without a break.
func (w *Watch) Steady() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	var latest time.Time // of all changes
	for _, s := range w.scopes {
		if s.leader == "" && !s.written {
			continue
		}
		if s.vacant || !s.leaderHasServed() {
			return 0
		}
		for _, change := range []time.Time{s.since, s.elected} {
			if change.After(latest) {
				latest = change
			}
		}
	}
	if latest.IsZero() {
		return 0
	}
	return time.Since(latest)
}

// broadcaster wakes all goroutines that wait for something to happen again. Its owner's lock guards it.
type broadcaster struct{ c chan struct{} }

func (s *broadcaster) next() <-chan struct{} {
	if s.c == nil {
		s.c = make(chan struct{})
	}
	return s.c
}

func (s *broadcaster) wakeAll() {
	if s.c != nil {
		close(s.c)
		s.c = nil
	}
}
