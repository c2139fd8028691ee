package tcp

import "sync"

// loop runs a node's callbacks one after the other on one goroutine.
type loop struct {
	mu     sync.Mutex
	wake   sync.Cond
	queue  []func()
	closed bool
	done   chan struct{}
}

func newLoop() *loop {
	l := &loop{done: make(chan struct{})}
	l.wake.L = &l.mu
	return l
}

// post runs f after everything that was posted before. It never blocks. If the loop is
// closed, it does nothing.
func (l *loop) post(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.queue = append(l.queue, f)
		l.wake.Signal()
	}
}

// run runs the posted functions until the loop is closed.
func (l *loop) run() {
	defer close(l.done)
	for f := l.next(); f != nil; f = l.next() {
		f()
	}
}

// next waits for a posted function. It returns nil once the loop is closed.
func (l *loop) next() func() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.queue) == 0 && !l.closed {
		l.wake.Wait()
	}
	if l.closed {
		return nil
	}
	f := l.queue[0]
	l.queue = l.queue[1:]
	return f
}

// stop drops all waiting functions. The current one continues to its end.
func (l *loop) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.wake.Signal()
}

// close stops the loop and waits for the current function.
func (l *loop) close() {
	l.stop()
	<-l.done
}
