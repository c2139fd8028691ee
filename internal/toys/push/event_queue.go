package push

// event is something that the controller handles. It lasts from the call of run until run's
// callbacks call done. If the queue is cleared before the event's turn, drop is called
// instead of run, unless it is nil.
type event struct {
	run  func(done func())
	drop func()
}

// eventQueue runs events one at a time, in order of arrival, like the single event thread
// of Kafka's controller.
type eventQueue struct {
	waiting []event
	running bool
	// round counts how often the queue was cleared. It makes a late call of done harmless.
	round uint64
}

func (q *eventQueue) put(e event) {
	q.waiting = append(q.waiting, e)
	q.next()
}

func (q *eventQueue) next() {
	if q.running || len(q.waiting) == 0 {
		return
	}
	e := q.waiting[0]
	q.waiting = q.waiting[1:]
	q.running = true
	round, ended := q.round, false
	e.run(func() {
		if q.round != round || ended {
			return
		}
		ended = true
		q.running = false
		q.next()
	})
}

// clear drops the running event and all that wait.
func (q *eventQueue) clear() {
	q.round++
	q.running = false
	q.clearWaiting()
}

// clearWaiting drops all events that wait.
func (q *eventQueue) clearWaiting() {
	waiting := q.waiting
	q.waiting = nil
	for _, e := range waiting {
		if e.drop != nil {
			e.drop()
		}
	}
}
