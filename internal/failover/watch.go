package failover

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

const (
	// tick is how often a Watch looks for what changes with time alone.
	tick = 10 * time.Millisecond
	// linger is for how long an old leader is still asked after its fault has ended.
	linger = 150 * time.Millisecond
	// Writes have stalled if none succeeded for stallGaps times their mean distance, and at least
	// for shortestStall. usualGap stands for that distance until it is measured.
	stallGaps     = 8
	shortestStall = 50 * time.Millisecond
	usualGap      = 50 * time.Millisecond
	// recentKeys is how many keys are remembered as written last.
	recentKeys = 3
)

// Watch knows who leads, which nodes are under a fault, and which writes were acknowledged last.
// Its methods may be called from any goroutine.
type Watch struct {
	timeout time.Duration

	mu      sync.Mutex
	changed signal // when clients may have something else to do
	timing  timing

	faults []histories.Event // since none was in force
	hit    []string          // the targets of those in force
	alert  time.Time         // until when clients may still wait for a node that was hit

	leader, former string
	elected        time.Time // when the leader was noticed
	led            bool      // it has acknowledged a write that was sent after that
	// heir is where writes are expected to succeed: the leader, or a node that accepted a probe
	// since. heirs counts how often one was named, and inherited says when that last happened.
	heir      string
	heirs     int
	inherited time.Time
	served    bool // the heir has acknowledged a write

	sent  map[histories.Process]time.Time // of the operations in flight
	acked time.Time                       // the last write
	keys  recent
	// quiet is for how long no fault could have had an effect, and writes how many were
	// acknowledged in that time.
	quiet  time.Duration
	writes int

	leaving map[string]*departure
	// vacant is set while a leader may be elected at any moment, and since is when it last changed.
	vacant bool
	since  time.Time
}

// departure is a leader that was hit by a fault, or replaced without one.
type departure struct {
	// began is when the fault was in force, healed when it ended, and replaced when another node
	// first acknowledged a write that was sent after it began. The last two are zero until then.
	began, healed, replaced time.Time
	// own are the keys that were written last before it was replaced, missed those written since.
	own, missed recent
}

// recent are keys, the one that was written last first.
type recent []string

func (r recent) with(key string) recent {
	older := slices.DeleteFunc(slices.Clone(r), func(k string) bool { return k == key })
	return append(recent{key}, older[:min(len(older), recentKeys-1)]...)
}

// pick returns the key for the n-th read. Every second one is the newest, which is the most likely
// to be missing.
func (r recent) pick(n int) string {
	switch {
	case len(r) == 0:
		return ""
	case len(r) == 1 || n%2 == 0:
		return r[0]
	}
	return r[1+n/2%(len(r)-1)]
}

// round returns how many reads in a row include every key.
func (r recent) round() int { return 2 * len(r) }

// NewWatch returns a Watch for clients that wait for an answer for at most timeout.
func NewWatch(timeout time.Duration) *Watch {
	now := time.Now()
	return &Watch{
		timeout: timeout, acked: now, since: now,
		sent: map[histories.Process]time.Time{}, leaving: map[string]*departure{},
	}
}

// Observe takes the next event of the history. It is meant for Recorder.Observe.
func (w *Watch) Observe(e histories.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	switch {
	case e.Process == histories.Cluster:
		if e.Key.IsNil() && e.Node != w.leader && len(histories.Terms([]histories.Event{e})) > 0 {
			w.elect(e.Node, now)
		}
	case !e.Process.IsClient():
		w.disrupt(e, now)
	case e.Type == histories.Invoke:
		if w.sent[e.Process] = now; writes(&e) {
			w.timing.writing.fire()
		}
	default:
		sent := w.sent[e.Process]
		if delete(w.sent, e.Process); acknowledgesWrite(&e) {
			w.acknowledge(&e, sent, now)
		}
	}
}

func acknowledgesWrite(e *histories.Event) bool {
	if e.Type != histories.OK {
		return e.Error == leadership.Accepted
	}
	return writes(e)
}

func writes(e *histories.Event) bool {
	if steps, ok := e.Value.AsTransaction(); ok && e.F == "txn" {
		return slices.ContainsFunc(steps, histories.TxnStep.Changes)
	}
	return slices.Contains([]string{"write", "cas", "add", "enqueue", "send", "create", "delete"}, e.F)
}

func (w *Watch) elect(node string, now time.Time) {
	if w.leader != "" && w.leaving[w.leader] == nil {
		w.leaving[w.leader] = &departure{began: now, healed: now, own: w.keys}
	}
	delete(w.leaving, node)
	w.former, w.leader, w.elected, w.led = w.leader, node, now, false
	if node != w.heir {
		w.name(node, now)
	}
	w.announce(now)
}

func (w *Watch) name(heir string, now time.Time) {
	w.heir, w.heirs, w.inherited, w.served = heir, w.heirs+1, now, false
}

// accepts records that a node has accepted a probe.
func (w *Watch) accepts(node string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	// If nodes pass writes on, all accept them, and the first one is as good as any.
	if now := time.Now(); w.vacant && w.inherited.Before(w.since) {
		w.name(node, now)
		w.announce(now)
	}
}

func (w *Watch) disrupt(e histories.Event, now time.Time) {
	w.faults = append(w.faults, e)
	before, inForce := w.hit, false
	w.hit = nil
	for _, f := range histories.FaultSpans(w.faults) {
		if f.Stop == histories.Open {
			w.hit, inForce = append(w.hit, f.Targets...), true
		}
	}
	if !inForce {
		w.faults = nil
	}
	if d := w.leaving[w.leader]; slices.Contains(w.hit, w.leader) && !slices.Contains(before, w.leader) {
		w.leaving[w.leader] = &departure{began: now, own: w.keys}
	} else if d != nil && d.healed.IsZero() && d.replaced.IsZero() && len(w.hit) == len(before) {
		d.began = now // the second event of a fault says that it is in force
	}
	for node, d := range w.leaving {
		if d.healed.IsZero() && !slices.Contains(w.hit, node) {
			d.healed = now
		}
	}
	w.alert = now.Add(w.timeout)
	w.announce(now)
}

func (w *Watch) acknowledge(e *histories.Event, sent, now time.Time) {
	key, _ := e.Key.AsString()
	if w.acked, w.keys = now, w.keys.with(key); !w.alerted(now) {
		w.writes++
	}
	w.timing.acknowledge(sent, now, len(w.sent))
	news := !w.led && !sent.Before(w.elected) && (e.Node == "" || e.Node != w.former)
	w.led = w.led || news
	w.served = w.served || !sent.Before(w.inherited) && (e.Node == "" || e.Node == w.heir || w.leaving[e.Node] == nil)
	for node, d := range w.leaving {
		switch {
		case e.Node != node && !sent.Before(d.began):
			if d.missed = d.missed.with(key); d.replaced.IsZero() {
				d.replaced, news = now, true
			}
		case d.replaced.IsZero():
			d.own = w.keys
		}
	}
	if news {
		w.announce(now)
	}
}

// alerted reports whether a fault is in force, or clients may still be held up by one.
func (w *Watch) alerted(now time.Time) bool { return w.faults != nil || now.Before(w.alert) }

// gap returns the mean time between two acknowledged writes of a healthy cluster.
func (w *Watch) gap() time.Duration {
	if w.writes < recentKeys {
		return usualGap
	}
	return w.quiet / time.Duration(w.writes)
}

// stalled reports whether writes have ceased to succeed.
func (w *Watch) stalled(now time.Time) bool {
	return now.Sub(w.acked) > max(shortestStall, stallGaps*w.gap())
}

// isVacant reports whether a leader may be elected at any moment.
func (w *Watch) isVacant(now time.Time) bool {
	for _, d := range w.leaving {
		if d.replaced.IsZero() && (d.healed.IsZero() || !w.acked.After(d.healed)) {
			return true
		}
	}
	return w.alerted(now) && w.stalled(now)
}

// announce wakes the clients.
func (w *Watch) announce(now time.Time) {
	if vacant := w.isVacant(now); vacant != w.vacant {
		w.vacant, w.since = vacant, now
	}
	w.changed.fire()
}

// Follow keeps the Watch up to date between events, until ctx is over.
func (w *Watch) Follow(ctx context.Context) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for last := time.Now(); ; {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		w.mu.Lock()
		now, leaving := time.Now(), len(w.leaving)
		if !w.alerted(now) {
			w.quiet += now.Sub(last)
		}
		maps.DeleteFunc(w.leaving, func(_ string, d *departure) bool {
			return !d.healed.IsZero() && now.Sub(d.healed) > linger && (!d.replaced.IsZero() || w.acked.After(d.healed))
		})
		if len(w.leaving) != leaving || w.isVacant(now) != w.vacant {
			w.announce(now)
		}
		last = now
		w.mu.Unlock()
	}
}

// Replaced reports whether another node than old leads, and has acknowledged a write.
func (w *Watch) Replaced(old string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.led && w.leader != "" && w.leader != old
}

// Electing reports whether a new leader is expected and has not been noticed yet. The channel is
// closed when that may have changed.
func (w *Watch) Electing() (bool, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	// A successor may acknowledge writes before it is noticed.
	return w.vacant || w.leaving[w.leader] != nil, w.changed.next()
}

// Steady returns for how long the same leader has acknowledged writes without a break.
func (w *Watch) Steady() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.vacant || !w.led {
		return 0
	}
	return min(time.Since(w.since), time.Since(w.elected))
}

// signal wakes all who wait for something to happen again. Its owner's lock guards it.
type signal struct{ c chan struct{} }

func (s *signal) next() <-chan struct{} {
	if s.c == nil {
		s.c = make(chan struct{})
	}
	return s.c
}

func (s *signal) fire() {
	if s.c != nil {
		close(s.c)
		s.c = nil
	}
}
