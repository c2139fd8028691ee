package failover

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Client is a spare client that stays at one node.
type Client struct {
	Node string
	// Path is the read path of a reader, and empty for a writer.
	Path string
	// Key is the key whose leader it follows. If it is empty, it follows the leader of the cluster.
	Key string
	// Do sends one operation and records it. A reader reads key. A writer writes another key if it
	// can, so that it does not hide the loss of that one. key may be empty.
	Do func(ctx context.Context, key string) histories.Type
}

// Probe reports whether a node accepts writes, and records nothing. It is called again before it
// has returned, and has to limit what it has in flight.
type Probe func(ctx context.Context, node string) bool

const (
	// A node that refuses reads is asked after a pause of one part in candidateParts of the time
	// that the election has taken, but at least after minReadPause. That hits a window of a
	// millisecond after a quick election, and takes a few thousand reads in a slow one.
	candidateParts = 500
	minReadPause   = 300 * time.Microsecond
	// An old leader is asked after one part in leaderParts of the time since it was replaced.
	leaderParts = 20
	// relaxedReadPause is the pause between reads at a node that answers them anyway, and between two
	// probes. maxReadPause limits all pauses between reads.
	relaxedReadPause = 20 * time.Millisecond
	maxReadPause     = 100 * time.Millisecond
	// hedgeDelay is how long a write may be unanswered before the next spare writer tries. After a
	// write that failed, its client pauses for retryPause, and after one of unknown outcome for hedgeDelay.
	// The pause doubles each time.
	hedgeDelay    = 20 * time.Millisecond
	retryPause    = time.Millisecond
	maxRetryPause = time.Second
	// Spare writers stand in for the others if no write succeeded for reliefGaps times their mean
	// distance.
	reliefGaps = 2

	idleForever = time.Duration(1<<63 - 1)
)

// spareGroup has the spare clients that follow one leadership. The lock of the Watch guards it.
type spareGroup struct {
	*leadershipScope
	writers map[string]int // by node
	tried   time.Time      // when the last spare write was sent
}

// spareClient is a Client, with its state while it follows a leadership.
type spareClient struct {
	Client
	// rank is its number among the clients of the same node and path, and of is how many they are.
	rank int
	of   *int

	done    time.Time // when its last operation ended
	took    time.Duration
	outcome histories.Type
	heirs   int // of the scope, when sent and failed were reset
	sent    int
	// failed and succeeded count its last operations that did so in a row.
	failed, succeeded int
	// round is the round of Watch.WriteAtEveryNode that its operation belongs to, or nil.
	round *writeRound
}

// Aim drives the clients until stop is closed, and waits for the operations in flight. If ctx is
// over before that, they are abandoned. probe may be nil.
func (w *Watch) Aim(ctx context.Context, stop <-chan struct{}, clients []Client, probe Probe) {
	aims := w.spareGroupsOfKeys(clients)
	type kind struct{ key, node, path string }
	alike := map[kind]*int{}
	spares := make([]spareClient, len(clients))
	for i, c := range clients {
		at := kind{c.Key, c.Node, c.Path}
		if alike[at] == nil {
			alike[at] = new(int)
		}
		spares[i] = spareClient{Client: c, rank: *alike[at], of: alike[at]}
		*alike[at]++
	}
	var wait sync.WaitGroup
	for i := range spares {
		wait.Go(func() { aims[spares[i].Key].driveClient(ctx, stop, &spares[i]) })
	}
	if a := aims[wholeCluster]; a != nil && probe != nil {
		a.probeCandidates(ctx, stop, probe)
	}
	wait.Wait()
}

// spareGroupsOfKeys returns a group of spare clients for each key that clients follow.
func (w *Watch) spareGroupsOfKeys(clients []Client) map[string]*spareGroup {
	w.mu.Lock()
	defer w.mu.Unlock()
	aims := map[string]*spareGroup{}
	for _, c := range clients {
		if aims[c.Key] == nil {
			aims[c.Key] = &spareGroup{leadershipScope: w.scopeOf(c.Key), writers: map[string]int{}}
		}
		if c.Path == "" {
			aims[c.Key].writers[c.Node]++
			w.writingNodes[c.Node] = true
		}
	}
	return aims
}

// driveClient sends the operations of one client.
func (a *spareGroup) driveClient(ctx context.Context, stop <-chan struct{}, s *spareClient) {
	for {
		key, pause, changed := a.nextKey(s)
		if !awaitPauseOrChange(ctx, stop, changed, pause) {
			return
		}
		if pause > 0 {
			continue
		}
		begun := time.Now()
		s.outcome = s.Do(ctx, key)
		s.done = time.Now()
		s.took = time.Since(begun)
		s.sent++
		s.finishRound()
		if s.outcome == histories.OK {
			s.failed = 0
			s.succeeded++
		} else {
			s.failed++
			s.succeeded = 0
		}
	}
}

// awaitPauseOrChange waits for a pause or a change. It reports false if the clients are to stop.
func awaitPauseOrChange(ctx context.Context, stop, changed <-chan struct{}, pause time.Duration) bool {
	if pause > 0 {
		var over <-chan time.Time
		if pause != idleForever {
			over = time.After(pause)
		}
		select {
		case <-over:
		case <-changed:
		case <-stop:
		case <-ctx.Done():
		}
	}
	select {
	case <-stop:
		return false
	default:
		return ctx.Err() == nil
	}
}

// nextKey returns the key of a client's next operation, or for how long it has none unless the
// channel is closed.
func (a *spareGroup) nextKey(s *spareClient) (key string, pause time.Duration, changed <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	if s.heirs != a.heirs {
		s.heirs = a.heirs
		s.sent = 0
		s.failed = 0
	}
	if s.Path != "" {
		key, pause = a.nextRead(s, now)
		if s.outcome != histories.OK && s.took > relaxedReadPause && pause > 0 {
			pause = max(pause, min(s.took, maxReadPause)) // such as a program that has to be restarted
		}
		if pause != idleForever && pause > 0 {
			pause -= now.Sub(s.done)
		}
		return key, pause, a.changed.next()
	}
	if !a.joinRound(s) {
		pause = a.nextWrite(s, now)
	}
	if pause <= 0 {
		a.tried = now
	}
	return a.inheritedKeys().keyForRead(0), pause, a.changed.next()
}

// inheritedKeys returns the keys that a new leader must have from its predecessor.
func (a *spareGroup) inheritedKeys() recent {
	var last *departedLeader
	for _, d := range a.leaving {
		if last == nil || d.began.After(last.began) {
			last = d
		}
	}
	if last == nil || (a.vacant && !last.replaced.IsZero()) {
		return a.keys
	}
	return last.own
}

// nextRead returns what a reader reads next, and how long after its last read.
func (a *spareGroup) nextRead(s *spareClient, now time.Time) (key string, pause time.Duration) {
	if d := a.leaving[s.Node]; d != nil && !d.replaced.IsZero() {
		if s.done.Before(d.replaced) {
			return d.missed.keyForRead(s.rank), 0
		}
		return d.missed.keyForRead(s.sent + s.rank), clamp(now.Sub(d.replaced)/leaderParts, time.Millisecond, maxReadPause) * time.Duration(*s.of)
	}
	if slices.Contains(a.hit, s.Node) {
		return "", idleForever
	}
	keys := a.inheritedKeys()
	last := s.rank == *s.of-1
	switch {
	case s.Node == a.heir && last && s.sent < keys.readsPerRound() && a.heirs > 1:
		// The first reader may be waiting for an answer from before the election.
		return keys.keyForRead(s.sent), 0
	case a.vacant && s.rank == 0 && s.succeeded > 0 && s.succeeded < keys.readsPerRound():
		return keys.keyForRead(s.sent), 0 // it may just have won
	case a.vacant && s.rank == 0 && (s.succeeded > 0 || a.leaderServes(now)):
		return keys.keyForRead(s.sent), relaxedReadPause
	case a.vacant && s.rank == 0:
		return keys.keyForRead(s.sent), clamp(now.Sub(a.since)/candidateParts, minReadPause, relaxedReadPause)
	case s.Node == a.heir && last && len(a.leaving) > 0:
		return a.keys.keyForRead(s.sent), relaxedReadPause // the ordinary readers may all wait for the old leader
	case s.Node == a.leader && a.led && !a.vacant && (s.done.Before(a.elected) || s.done.Before(a.since)):
		return a.keys.keyForRead(s.rank), 0 // this opens the connection, which a paused node would not accept
	}
	return "", idleForever
}

// leaderServes reports whether writes succeed although the leader is under a fault.
func (a *spareGroup) leaderServes(now time.Time) bool {
	return a.acked.After(a.since) && !a.writesStalled(now)
}

// nextWrite returns how long a writer waits.
func (a *spareGroup) nextWrite(s *spareClient, now time.Time) time.Duration {
	// If clients cannot write at the heir, the other nodes pass writes on to it.
	reaches := s.Node == a.heir || (a.writers[a.heir] == 0 && a.leaving[s.Node] == nil)
	if !reaches || a.heir == "" || slices.Contains(a.hit, a.heir) || slices.Contains(a.hit, s.Node) || (!a.faultStillFelt(now) && len(a.leaving) == 0) {
		return idleForever
	}
	var retry time.Duration
	if s.failed > 0 {
		retry = retryPause
		if s.outcome != histories.Fail {
			retry = hedgeDelay
		}
		retry = min(retry<<min(s.failed-1, 16), maxRetryPause) - now.Sub(s.done)
	}
	if !a.served || (!a.led && a.heir == a.leader) {
		if a.tried.Before(a.inherited) || !s.done.Before(a.tried) {
			return retry
		}
		return max(retry, hedgeDelay-now.Sub(a.tried))
	}
	return max(retry, max(hedgeDelay, reliefGaps*a.meanWriteGap())-min(now.Sub(a.acked), now.Sub(a.tried)))
}

// probeCandidates tries the nodes that could be elected, until one accepts writes.
func (a *spareGroup) probeCandidates(ctx context.Context, stop <-chan struct{}, probe Probe) {
	var wait sync.WaitGroup
	defer wait.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for {
		a.mu.Lock()
		pause := idleForever
		changed := a.changed.next()
		for node := range a.writers {
			if a.vacant && !slices.Contains(a.hit, node) {
				pause = relaxedReadPause
				changed = nil
				wait.Go(func() {
					if probe(ctx, node) {
						a.noteAcceptedProbe(node)
					}
				})
			}
		}
		a.mu.Unlock()
		if !awaitPauseOrChange(ctx, stop, changed, pause) {
			return
		}
	}
}

func clamp(d, low, high time.Duration) time.Duration { return min(max(d, low), high) }
