package memnet

import (
	"container/heap"
	"math"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// never is a time that does not come.
const never = time.Duration(math.MaxInt64)

// An event is something that the network does at a time, such as the delivery of a packet.
type event struct {
	run func()
	at  time.Duration
	// order breaks ties. position is 0 unless the event is scheduled, and otherwise 1 more than its index in the heap.
	order, position int
}

// scheduler is the lock and the clock of a network. Events run with the lock held.
type scheduler struct {
	mutex     sync.Mutex
	began     time.Time
	events    eventHeap
	scheduled int
	timer     *time.Timer
	timerAt   time.Duration
}

func newScheduler() *scheduler {
	s := &scheduler{began: time.Now(), timerAt: never}
	s.timer = time.AfterFunc(never, func() {
		s.Lock()
		defer s.Unlock()
		s.timerAt = never
	})
	s.timer.Stop()
	return s
}

func (s *scheduler) now() time.Duration { return seeded.Now().Sub(s.began) }

func (s *scheduler) Lock() { s.mutex.Lock() }

// Unlock first runs the events that are due, and sets the timer for the next one.
func (s *scheduler) Unlock() {
	defer s.mutex.Unlock()
	for len(s.events) > 0 && s.events[0].at < s.timerAt {
		next := s.events[0]
		if left := next.at - s.now(); left > 0 {
			s.timerAt = next.at
			seeded.OutsideOfNodes(func() { s.timer.Reset(left) }) // a timer of the caller's node would die with it
			return
		}
		s.cancel(next)
		next.run()
	}
}

// schedule sets or changes the time of an event.
func (s *scheduler) schedule(e *event, at time.Duration) {
	s.cancel(e)
	if at == never {
		return
	}
	s.scheduled++
	e.at = at
	e.order = s.scheduled
	heap.Push(&s.events, e)
}

// scheduleBy is like schedule, but leaves an earlier time alone.
func (s *scheduler) scheduleBy(e *event, at time.Duration) {
	if e.position == 0 || at < e.at {
		s.schedule(e, at)
	}
}

func (s *scheduler) runAt(at time.Duration, run func()) { s.schedule(&event{run: run}, at) }

func (s *scheduler) cancel(e *event) {
	if e.position > 0 {
		heap.Remove(&s.events, e.position-1)
	}
}

// timeOf converts a deadline by the caller's clock. The zero time stands for none.
func (s *scheduler) timeOf(deadline time.Time) time.Duration {
	if deadline.IsZero() {
		return never
	}
	return seeded.ToTrueClock(deadline).Sub(s.began)
}

// eventHeap implements heap.Interface.
type eventHeap []*event

func (h eventHeap) Len() int { return len(h) }

func (h eventHeap) Less(i, j int) bool {
	return h[i].at < h[j].at || (h[i].at == h[j].at && h[i].order < h[j].order)
}

func (h eventHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].position = i + 1
	h[j].position = j + 1
}

func (h *eventHeap) Push(e any) {
	*h = append(*h, e.(*event))
	e.(*event).position = len(*h)
}

func (h *eventHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	last.position = 0
	return last
}
