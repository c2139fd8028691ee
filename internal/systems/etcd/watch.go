package etcd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// subscription is a watch of one member on all registers. Whenever it ends it is opened again,
// from the revision after the last change that it reported.
type subscription struct {
	member *member
	stop   context.CancelFunc
	ended  chan struct{}

	mu      sync.Mutex
	leave   context.CancelFunc // ends the watch that is open now
	refused error              // why the member does not continue the watch
}

// watchAgain is the pause before a watch that ended is opened again.
const watchAgain = 50 * time.Millisecond

// listener is what a subscription calls. Only change is required.
type listener struct {
	change func(keyValue)
	// If changes were compacted before they were reported, the subscription goes on after it has
	// called reload with all registers, or else skip. Without either it ends.
	reload func([]keyValue)
	skip   func()
	// away is called after resume, before the watch is opened again at the revision next.
	away func(ctx context.Context, m *member, next int64)
}

// subscribe tells l of each change of the registers.
func (r *registers) subscribe(node string, l listener) *subscription {
	ctx, stop := context.WithCancel(context.Background())
	s := &subscription{member: r.member(node), stop: stop, ended: make(chan struct{}), leave: stop}
	go func() {
		defer close(s.ended)
		for next := r.first; ctx.Err() == nil; {
			one, leave := context.WithCancel(ctx)
			s.mu.Lock()
			s.leave = leave
			s.mu.Unlock()
			err := s.member.watch(one, r.key(""), r.end(), next, func() { s.refuse(nil) }, func(p keyValue) bool {
				next = p.ModRevision + 1
				l.change(p)
				return true
			})
			left := one.Err() != nil
			leave()
			pause := watchAgain
			switch gone, compacted := errors.AsType[compactedError](err); {
			case compacted && l.skip != nil:
				l.skip()
				next, pause = max(next, gone.oldest), 0
			case compacted:
				s.refuse(err)
				if l.reload == nil {
					r.remark("compacted", fmt.Errorf("%w; run again between two compactions", err))
					return
				}
				var all rangeResponse
				if s.member.call(ctx, "kv/range", rangeRequest{Key: r.key(""), End: r.end(), Serializable: true}, &all) == nil {
					r.remark("compacted", fmt.Errorf("%w; its cache was loaded again", err))
					l.reload(all.Pairs)
					next = all.Header.Revision + 1
				}
			case errors.Is(err, errCanceled), errors.As(err, new(*systems.DeniedError)):
				if s.refusal() != nil { // a new login did not help, and each costs the member a hash
					pause = time.Second
				}
				s.refuse(err)
			case left && l.away != nil:
				l.away(ctx, s.member, next)
			}
			sleep.For(ctx, pause)
		}
	}()
	return s
}

func (s *subscription) refuse(why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused = why
}

func (s *subscription) refusal() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refused
}

// resume interrupts the watch, so that it has to continue where it was.
func (s *subscription) resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leave()
}

func (s *subscription) close() {
	s.stop()
	<-s.ended
	s.member.close()
}

// cache is what an application keeps to avoid asking etcd each time: a copy of all
// registers, kept up to date by a watch of one member. It answers from what it has,
// connected or not, unless the member refuses the watch: its age would then not be the member's.
type cache struct {
	*subscription
	mu     sync.Mutex
	pairs  map[string]keyValue
	filled chan struct{} // closed when it holds a register
}

func (r *registers) openCache(node string) *cache {
	c := &cache{pairs: map[string]keyValue{}, filled: make(chan struct{})}
	c.subscription = r.subscribe(node, listener{change: func(p keyValue) { c.store([]keyValue{p}) }, reload: c.store})
	return c
}

func (c *cache) store(pairs []keyValue) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.pairs) == 0 && len(pairs) > 0 {
		close(c.filled)
	}
	for _, p := range pairs {
		c.pairs[string(p.Key)] = p
	}
}

var errNotCached = errors.New("the cache does not hold the register yet")

// read returns a register. A new cache has nothing to answer from, so it waits for its first change.
func (c *cache) read(ctx context.Context, key string) systems.Outcome {
	if c.refusal() == nil {
		select {
		case <-c.filled:
		case <-ctx.Done():
		}
	}
	if err := c.refusal(); err != nil {
		return reading(nil, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	p, ok := c.pairs[key]
	if !ok {
		return reading(nil, errNotCached)
	}
	return reading([]keyValue{p}, nil)
}
