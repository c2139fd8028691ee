package etcd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/systems"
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

// subscribe calls do for each change of the registers. If changes were compacted before they were
// reported, it calls reload with all registers and goes on from there; without reload it ends.
func (r *registers) subscribe(node string, do func(keyValue), reload func([]keyValue)) *subscription {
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
				do(p)
				return true
			})
			leave()
			pause := watchAgain
			switch {
			case errors.Is(err, errCompacted):
				s.refuse(err)
				if reload == nil {
					r.remark("compacted", fmt.Errorf("%w; run again between two compactions", err))
					return
				}
				var all rangeResponse
				if s.member.call(ctx, "kv/range", rangeRequest{Key: r.key(""), End: r.end(), Serializable: true}, &all) == nil {
					r.remark("compacted", fmt.Errorf("%w; its cache was loaded again", err))
					reload(all.Pairs)
					next = all.Header.Revision + 1
				}
			case errors.Is(err, errCanceled), errors.As(err, new(*systems.DeniedError)):
				if s.refusal() != nil { // a new login did not help, and each costs the member a hash
					pause = time.Second
				}
				s.refuse(err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(pause):
			}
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
	mu    sync.Mutex
	pairs map[string]keyValue
}

func (r *registers) openCache(node string) *cache {
	c := &cache{pairs: map[string]keyValue{}}
	c.subscription = r.subscribe(node, func(p keyValue) { c.store([]keyValue{p}) }, c.store)
	return c
}

func (c *cache) store(pairs []keyValue) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range pairs {
		c.pairs[string(p.Key)] = p
	}
}

var errNotCached = errors.New("the cache does not hold the register yet")

func (c *cache) read(key string) systems.Outcome {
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
