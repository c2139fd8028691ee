// Package store implements node.Store with a real ZooKeeper ensemble.
//
// This package serves the stalemate command, and is not meant to be imported.
package store

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Store is a node's connection to an ensemble. It has one session at a time, and opens a
// new one after each expiry. A request is never sent in a later session than the one in
// which it was made.
//
// Each request is sent after the answer to the previous one. This keeps answers and watches
// in the order of the ensemble.
type Store struct {
	addresses []string
	timeout   time.Duration
	post      func(func())

	mu      sync.Mutex
	queue   []request
	changed func(bool)

	wake chan struct{} // has capacity 1; signals that the queue is not empty
	quit chan struct{}
	once sync.Once
	done chan struct{}
}

var _ node.Store = (*Store)(nil)

// request is a node's request.
type request struct {
	// ask sends the request to the ensemble, and returns a function that passes the result
	// to the node. The error is only for the session.
	ask  func(*session) (func(), error)
	fail func(error)
}

// Open connects to the servers at the addresses, in the background. There must be at least
// one. Callbacks are passed to post, which must run them later, one after the other. A
// session that is silent for longer than the timeout expires.
func Open(addresses []string, timeout time.Duration, post func(func())) *Store {
	s := &Store{
		addresses: addresses, timeout: timeout, post: post,
		wake: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{}),
	}
	go s.live()
	return s
}

// Close ends the session, which deletes its ephemeral nodes. No callback is posted after it
// returns.
func (s *Store) Close() error {
	s.once.Do(func() { close(s.quit) })
	<-s.done
	return nil
}

// OnSession implements node.Store.
func (s *Store) OnSession(f func(established bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changed = f
}

// Get implements node.Store.
func (s *Store) Get(path string, watch func(), done func(node.Stat, []byte, error)) {
	s.request(request{
		fail: func(err error) { done(node.Stat{}, nil, err) },
		ask: func(e *session) (func(), error) {
			stat, data, err := e.get(path, watch)
			return func() { done(stat, data, err) }, err
		},
	})
}

// Children implements node.Store.
func (s *Store) Children(path string, watch func(), done func([]string, error)) {
	s.request(request{
		fail: func(err error) { done(nil, err) },
		ask: func(e *session) (func(), error) {
			names, err := e.children(path, watch)
			return func() { done(names, err) }, err
		},
	})
}

// Multi implements node.Store.
func (s *Store) Multi(ops []node.StoreOp, done func([]node.Stat, error)) {
	s.request(request{
		fail: func(err error) { done(nil, err) },
		ask: func(e *session) (func(), error) {
			stats, err := e.multi(ops)
			return func() { done(stats, err) }, err
		},
	})
}

func (s *Store) request(r request) {
	s.mu.Lock()
	s.queue = append(s.queue, r)
	s.mu.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// next takes a request from the queue.
func (s *Store) next() (r request, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) == 0 {
		return r, false
	}
	r, s.queue = s.queue[0], s.queue[1:]
	return r, true
}

// putBack returns a request to the head of the queue.
func (s *Store) putBack(r request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue = slices.Insert(s.queue, 0, r)
}

// live opens one session after the other until the store is closed.
func (s *Store) live() {
	defer close(s.done)
	for {
		e, ok := s.open()
		if !ok {
			return
		}
		s.tell(true)
		e.serve()
		_ = e.Close()
		select {
		case <-s.quit:
			return
		default:
		}
		s.tell(false)
		s.expireQueue()
	}
}

// tell reports the beginning or the end of a session.
func (s *Store) tell(established bool) {
	s.post(func() {
		s.mu.Lock()
		f := s.changed
		s.mu.Unlock()
		if f != nil {
			f(established)
		}
	})
}

// expireQueue fails all requests of an expired session. Later requests belong to the next
// session.
func (s *Store) expireQueue() {
	s.mu.Lock()
	queue := s.queue
	s.queue = nil
	s.mu.Unlock()
	for _, r := range queue {
		s.post(func() { r.fail(node.ErrExpired) })
	}
}
