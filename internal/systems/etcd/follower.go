package etcd

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// changeFollower is a client that wants to receive every change.
type changeFollower struct {
	*subscription
	polls int // that returned changes

	mu      sync.Mutex
	news    []pendingChange
	skipped bool  // since the last change
	wrong   error // a change that cannot be understood
}

// pendingChange is a message that was not polled yet.
type pendingChange struct {
	systems.Message
	afterSkip bool // the member said that changes before it were compacted
}

// A watch that is never interrupted would not show whether it can be resumed, and one that never
// lasts would hide what builds up in it. So a follower takes turns: for pollsInATurn it interrupts
// its watch after every pollsInARow, and then leaves it alone for as long.
const (
	pollsInARow  = 20
	pollsInATurn = 200
)

// compactTimeout limits how long a follower waits for a compaction.
const compactTimeout = 5 * time.Second

func (l *changes) newFollower(node string) *changeFollower {
	f := &changeFollower{polls: int(l.followers.Add(1)-1) * pollsInATurn} // half of them begin with each turn
	hooks := listener{change: func(p keyValue) {
		m, err := l.message(p)
		f.mu.Lock()
		defer f.mu.Unlock()
		f.news, f.skipped, f.wrong = append(f.news, pendingChange{m, f.skipped}), false, errors.Join(f.wrong, err)
	}}
	if l.compact {
		hooks.away = f.compactBeforeResume
		hooks.skip = func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.skipped = true
		}
	}
	f.subscription = l.subscribe(node, hooks)
	return f
}

// compactBeforeResume discards all revisions before the one at which the follower resumes, which is the most
// that it can afford. It waits until the history has them, or they would count as lost.
func (f *changeFollower) compactBeforeResume(ctx context.Context, m *member, next int64) {
	ctx, cancel := context.WithTimeout(ctx, compactTimeout)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(watchAgain) { // in which the revision comes to exist
		f.mu.Lock()
		polled := len(f.news) == 0
		f.mu.Unlock()
		if now, err := m.revision(ctx); polled && err == nil && now >= next {
			// Whether or not this fails, the watch must go on at next or say that it cannot.
			_ = m.call(ctx, "kv/compaction", compactRequest{Revision: next, Physical: true}, &struct{}{})
			return
		}
	}
}

// takeChanges returns the next changes. The first after a skip comes alone, since no order is checked in
// a poll that moves.
func (f *changeFollower) takeChanges() (d systems.Delivery) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := slices.IndexFunc(f.news, func(c pendingChange) bool { return c.afterSkip })
	switch n {
	case -1:
		n = len(f.news)
	case 0:
		n = 1
		d.Moved = []int{0}
	}
	for _, c := range f.news[:n] {
		d.Polled = append(d.Polled, c.Message)
	}
	f.news = f.news[n:]
	d.Err = f.wrong
	return d
}

// Do returns the changes since the last call, once there are some.
func (f *changeFollower) Do(context.Context, bool, []systems.Message) (d systems.Delivery) {
	for end := time.Now().Add(systems.PollFor); len(d.Polled) == 0 && d.Err == nil && time.Now().Before(end); time.Sleep(time.Millisecond) {
		d = f.takeChanges()
	}
	if len(d.Polled) > 0 {
		if f.polls++; f.polls%pollsInARow == 0 && f.polls/pollsInATurn%2 == 0 {
			f.resume()
		}
	} else if d.Err == nil {
		d.Err = f.refusal()
	}
	d.Node = f.member.name
	d.Type = histories.OK
	if d.Err != nil {
		d.Type = histories.Fail
	}
	return d
}

// Close ends the watch.
func (f *changeFollower) Close() error {
	f.close()
	return nil
}
