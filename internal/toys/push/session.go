package push

import (
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// session sends a node's requests to the store. Like Kafka's client, it repeats them after
// a lost connection. It drops callbacks that arrive after the session in which they were
// requested has expired.
type session struct {
	env     node.Env
	store   node.Store
	backoff time.Duration
	// generation counts the sessions that have ended.
	generation uint64
	// outlived makes requests that were pending when a session expired continue in the next
	// one. held contains these requests.
	outlived bool
	held     []func()
}

// after runs f once d has passed, unless the session ends first.
func (s *session) after(d time.Duration, f func()) { s.env.After(d, s.watcher(f)) }

// again runs f after the backoff, unless the session ends first.
func (s *session) again(f func()) { s.after(s.backoff, f) }

// passes reports whether a callback may continue. generation is that of its request. After
// a lost connection it schedules retry.
func (s *session) passes(generation uint64, err error, retry func()) bool {
	switch {
	case s.generation != generation:
		return false
	case errors.Is(err, node.ErrExpired):
		if s.outlived {
			s.held = append(s.held, retry)
		}
		return false
	case errors.Is(err, node.ErrSession):
		s.again(retry)
		return false
	}
	return true
}

// resume repeats the held requests in a new session.
func (s *session) resume() {
	held := s.held
	s.held = nil
	for _, retry := range held {
		retry()
	}
}

// watcher wraps a watch or the callback of a timer, so that it does nothing once the session
// has ended.
func (s *session) watcher(watch func()) func() {
	if watch == nil {
		return nil
	}
	generation := s.generation
	return func() {
		if s.generation == generation {
			watch()
		}
	}
}

// get reads a node, and tries again until the store answers. done is not called if the
// session ends first.
func (s *session) get(path string, watch func(), done func(node.Stat, []byte, error)) {
	generation := s.generation
	s.store.Get(path, s.watcher(watch), func(stat node.Stat, data []byte, err error) {
		if s.passes(generation, err, func() { s.get(path, watch, done) }) {
			done(stat, data, err)
		}
	})
}

// children is like get, but lists the children of a node.
func (s *session) children(path string, watch func(), done func([]string, error)) {
	generation := s.generation
	s.store.Children(path, s.watcher(watch), func(names []string, err error) {
		if s.passes(generation, err, func() { s.children(path, watch, done) }) {
			done(names, err)
		}
	})
}

// multi writes, and tries again until the store answers. If an answer was lost, an
// unconditional write may be applied twice. A conditional one is refused the second time.
func (s *session) multi(ops []node.StoreOp, done func([]node.Stat, error)) {
	generation := s.generation
	s.store.Multi(ops, func(stats []node.Stat, err error) {
		if s.passes(generation, err, func() { s.multi(ops, done) }) {
			done(stats, err)
		}
	})
}

// multiOnce is like multi, but does not try again after a lost connection: done gets
// ErrSession.
func (s *session) multiOnce(ops []node.StoreOp, done func([]node.Stat, error)) {
	generation := s.generation
	s.store.Multi(ops, func(stats []node.Stat, err error) {
		lost := errors.Is(err, node.ErrSession)
		if lost && s.generation == generation || !lost && s.passes(generation, err, func() { s.multiOnce(ops, done) }) {
			done(stats, err)
		}
	})
}

// ensure creates the nodes that are missing, and then calls done.
func (s *session) ensure(paths []string, done func()) {
	s.all(len(paths), func(i int, one func()) {
		s.multi([]node.StoreOp{{Kind: node.Create, Path: paths[i]}}, func([]node.Stat, error) { one() })
	}, done)
}

// all starts n requests at once, and calls done when each of them has called one.
func (s *session) all(n int, start func(i int, one func()), done func()) {
	if n == 0 {
		done()
		return
	}
	left := n
	one := func() {
		if left--; left == 0 {
			done()
		}
	}
	for i := range n {
		start(i, one)
	}
}

// inTurn is like session.all, but starts each step only when the one before has called next.
func inTurn[T any](items []T, step func(item T, next func()), done func()) {
	if len(items) == 0 {
		done()
		return
	}
	step(items[0], func() { inTurn(items[1:], step, done) })
}

// failedOp returns the index of the operation that made a multi fail, -1 if
// none did.
func failedOp(err error) int {
	if op, ok := errors.AsType[*node.OpError](err); ok {
		return op.Index
	}
	return -1
}
