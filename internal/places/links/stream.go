package links

import (
	"errors"
	"io"
	"sync"
	"time"
)

const (
	// readSize is the maximum number of bytes per read.
	readSize = 32 << 10
	// holdLimit limits what one direction of one connection holds back. Together with the
	// kernel's buffers on both sides it acts as a send buffer.
	holdLimit = 1 << 20
)

// end is one side of a connection as a stream sees it.
type end interface {
	io.ReadWriter
	// CloseWrite tells the other side that nothing more will come.
	CloseWrite() error
	// Reset ends the connection in both directions at once.
	Reset()
}

// chunk is the result of one read, or the information that the sender is done.
type chunk struct {
	bytes   []byte
	arrived time.Time
	last    bool  // the sender closed its side
	reset   bool  // with last: abruptly
	trap    *trap // that holds it, if one does
}

// stream carries one direction of one connection across a link.
type stream struct {
	link   *link
	src    end             // nil for a stream of packets
	stop   <-chan struct{} // closed when the mesh is
	opened time.Time

	mu      sync.Mutex
	dst     end // nil until the target is connected
	queue   []chunk
	held    int   // bytes in queue
	writing bool  // the writer is passing on a chunk
	trap    *trap // that has caught the stream

	wake  chan struct{} // to the writer: the queue or dst has changed
	room  chan struct{} // to the reader: the queue has become shorter
	ended chan struct{} // closed when src is done, as far as the proxy knows
	gone  chan struct{} // closed when dst accepts no more
	over  chan struct{} // closed when nothing more will be passed on
}

func newStream(l *link, src end, stop <-chan struct{}) *stream {
	return &stream{
		link:   l,
		src:    src,
		stop:   stop,
		opened: time.Now(),
		wake:   make(chan struct{}, 1),
		room:   make(chan struct{}, 1),
		ended:  make(chan struct{}),
		gone:   make(chan struct{}),
		over:   make(chan struct{}),
	}
}

// connect sets the side that the stream writes to.
func (s *stream) connect(dst end) {
	s.mu.Lock()
	s.dst = dst
	s.mu.Unlock()
	notify(s.wake)
}

// read reads bytes from src until it is done. greeting, if not nil, reads the first
// bytes of the connection and returns what to send instead.
func (s *stream) read(greeting func(io.Reader) ([]byte, error)) {
	defer close(s.ended)
	if greeting != nil {
		first, err := greeting(s.src)
		if len(first) > 0 {
			s.push(chunk{bytes: first, arrived: time.Now()})
		}
		if err != nil {
			s.push(chunk{last: true, reset: !errors.Is(err, io.EOF), arrived: time.Now()})
			return
		}
	}
	buf := make([]byte, readSize)
	for {
		n, err := s.src.Read(buf)
		if n > 0 && !s.forward(buf[:n]) {
			return
		}
		if err != nil {
			s.push(chunk{last: true, reset: !errors.Is(err, io.EOF), arrived: time.Now()})
			return
		}
	}
}

// forward passes b on. On an intact link with an empty queue it does so itself, which
// saves a copy and a switch of goroutines; only the reader adds to the queue, so the
// order is kept.
func (s *stream) forward(b []byte) bool {
	free := s.checkTrap(b) == nil
	s.mu.Lock()
	dst, direct := s.dst, free && s.dst != nil && len(s.queue) == 0 && !s.writing
	s.mu.Unlock()
	if direct && s.link.condition().whole() && !s.isGone() {
		if _, err := dst.Write(b); err != nil {
			s.breakOff()
		}
		return true
	}
	return s.push(chunk{bytes: append([]byte(nil), b...), arrived: time.Now()})
}

// push queues c for the writer, and waits for room. It returns false if the mesh was
// closed.
func (s *stream) push(c chunk) bool {
	if len(c.bytes) > 0 && !s.link.condition().whole() {
		s.link.held.Add(1)
	}
	if len(c.bytes) > 0 {
		s.checkTrap(c.bytes)
	}
	for {
		if s.isGone() && !c.last {
			return true // no one is left to receive it
		}
		s.mu.Lock()
		if c.last || s.held < holdLimit {
			c.trap = s.trap
			s.queue = append(s.queue, c)
			s.held += len(c.bytes)
			s.mu.Unlock()
			notify(s.wake)
			return true
		}
		s.mu.Unlock()
		select {
		case <-s.room:
		case <-s.gone:
		case <-s.stop:
			return false
		}
	}
}

// write passes on what is queued, each chunk when the link lets it pass, until the
// last.
func (s *stream) write() {
	defer close(s.over)
	for {
		c, ok := s.next()
		if !ok {
			return
		}
		if !s.pass(c) {
			return
		}
		s.mu.Lock()
		s.writing = false
		s.mu.Unlock()
		if c.last {
			return
		}
	}
}

// next waits for a chunk and for a side to write it to.
func (s *stream) next() (chunk, bool) {
	for {
		s.mu.Lock()
		if len(s.queue) > 0 && s.dst != nil {
			c := s.queue[0]
			s.queue[0] = chunk{}
			s.queue = s.queue[1:]
			s.held -= len(c.bytes)
			s.writing = true
			s.mu.Unlock()
			notify(s.room)
			return c, true
		}
		s.mu.Unlock()
		select {
		case <-s.wake:
		case <-s.stop:
			return chunk{}, false
		}
	}
}

// pass passes on one chunk under the conditions of the link. If these change
// meanwhile, they apply immediately, also to this chunk. It returns false if the mesh
// was closed.
func (s *stream) pass(c chunk) bool {
	if c.trap != nil && c.trap.drops {
		c.bytes = nil
	} else if c.trap != nil {
		if !s.awaitRelease(c) {
			return false
		}
		c.reset = false // the receiver's kernel might discard what arrived late
	}
	for !s.isGone() {
		cond := s.link.condition()
		if cond.cut {
			if !s.await(cond, nil) {
				return false
			}
			continue
		}
		if wait := time.Until(cond.due(c.arrived)); wait > 0 {
			if !s.await(cond, time.After(wait)) {
				return false
			}
			continue
		}
		if len(c.bytes) > 0 {
			if _, err := s.dst.Write(c.bytes); err != nil {
				s.breakOff()
				break
			}
		}
		switch {
		case c.reset:
			s.dst.Reset()
		case c.last:
			// An error means that dst is gone already.
			_ = s.dst.CloseWrite()
		}
		break
	}
	return true
}

// await waits until the link changes, dst is gone or due fires. It returns false if
// the mesh was closed.
func (s *stream) await(c *condition, due <-chan time.Time) bool {
	select {
	case <-c.changed:
	case <-s.gone:
	case <-due:
	case <-s.stop:
		return false
	}
	return true
}

// breakOff records that dst accepts no more. What src still sends is dropped; src
// learns of it through the opposite direction, as it would of a reset.
func (s *stream) breakOff() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isGone() {
		close(s.gone)
	}
}

func (s *stream) isGone() bool {
	select {
	case <-s.gone:
		return true
	default:
		return false
	}
}

func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
