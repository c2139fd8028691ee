// Package inflight keeps a watch from adding to the trouble of a node that is slow or stuck.
//
// A request that has timed out may still occupy the server, also after its connection was closed. For example, a Kafka
// broker has eight request handlers. If the lock of one partition hangs, eight retries of one request block them all, and
// the broker serves nobody any more.
//
// So a [Gate] never cancels a request. The caller stops waiting at its timeout, but the request goes on in the
// background, and the gate holds back every further request of that kind to that node until the first has ended. A node
// that answers other requests in the meantime has a [Hang], which a watch reports.
//
// A gate with a [Memory] also holds back requests for the sake of other watches on this machine, whether they run or have ended.
package inflight

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

var (
	// ErrTimeout means that a request was sent, and that its caller has stopped waiting.
	ErrTimeout = errors.New("no answer in time")
	// ErrHeldBack means that a request was not sent, because an earlier one may still occupy the node.
	ErrHeldBack = errors.New("no further request of its kind is sent until it has ended")
)

// UnansweredError wraps ErrTimeout, ErrHeldBack or ErrWithheld, and says at which node that has happened.
type UnansweredError struct {
	Node string
	Err  error
}

func (e UnansweredError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e UnansweredError) Unwrap() error { return e.Err }

// IsUnanswered reports whether an error is an UnansweredError.
func IsUnanswered(err error) bool {
	_, isUnanswered := errors.AsType[UnansweredError](err)
	return isUnanswered
}

// Request describes a request to a Gate.
type Request struct {
	Node string
	// Kind is the same for all requests that can get stuck in the same place.
	Kind string
	// Name is what a message calls the request, such as "a request for ListOffsets".
	Name string
	// Timeout is how long the caller waits for the response. If it is 0, only the caller's context limits that.
	Timeout time.Duration
	// MayOverlap lets the request be sent while others of its kind are in flight, unless one of them has timed out.
	// Otherwise it first waits for those, for up to another Timeout.
	MayOverlap bool
	// IsForwarded means that the node only passes the request on. A missing response is then no Hang of that node.
	IsForwarded bool
	// MayBlock means that the request can occupy one of a few threads, so that a gate with a Memory remembers it. All such
	// requests must be of one kind, have a Timeout, and not be redirected.
	MayBlock bool
}

// Gate has the requests that are in flight to the nodes of one cluster. It may be used concurrently.
type Gate struct {
	// lifetime is the context of all requests. It ends when the gate is closed.
	lifetime context.Context
	cancel   context.CancelFunc
	sending  sync.WaitGroup
	memory   Memory

	mu    sync.Mutex
	nodes map[string]*node
	// changed is closed and replaced whenever a request ends or times out.
	changed chan struct{}
}

// flight is a request that may occupy its node.
type flight struct {
	Request
	gate   *Gate
	sentAt time.Time
	// isOverdue means that the caller has stopped waiting.
	isOverdue bool
	// hungFor is the longest time for which the node has answered other requests since then.
	hungFor time.Duration
	// claim is set while the request is in the gate's memory.
	claim *claim
}

// New returns a gate that the caller must close.
func New() *Gate { return NewWithMemory(Memory{}) }

// NewWithMemory is like New, for a gate that shares its requests with other processes.
func NewWithMemory(memory Memory) *Gate {
	lifetime, cancel := context.WithCancel(ForWatch(context.Background()))
	return &Gate{lifetime: lifetime, cancel: cancel, memory: memory, nodes: map[string]*node{}, changed: make(chan struct{})}
}

// Close cancels the requests that are still in flight, and waits until their functions have returned. A remembered request
// first gets some seconds to end by itself.
func (g *Gate) Close() {
	g.mu.Lock()
	g.awaitClaims()
	g.cancel()
	g.mu.Unlock()
	g.sending.Wait()
}

// Send calls send in another goroutine, unless the request is held back, and waits for its result until the request times
// out or ctx is over.
//
// The context of send has no deadline, and ends only when the gate is closed. send must return only once the request no
// longer occupies the node. It returns nil as its error if the node has answered.
func Send[T any](ctx context.Context, g *Gate, r Request, send func(context.Context) (T, error)) (T, error) {
	var none T
	f := &flight{Request: r, gate: g}
	err := g.begin(ctx, f)
	if err != nil {
		return none, err
	}
	err = g.remember(ctx, f)
	if err != nil {
		g.end(f, err)
		g.sending.Done()
		return none, err
	}
	type result struct {
		value T
		err   error
	}
	results := make(chan result, 1)
	go func() {
		defer g.sending.Done()
		value, err := send(context.WithValue(g.lifetime, flightKey{}, f))
		g.end(f, err)
		results <- result{value, err}
	}()
	waiting, cancel := r.limit(ctx)
	defer cancel()
	select {
	case result := <-results:
		return result.value, result.err
	case <-waiting.Done():
		return none, UnansweredError{Node: g.giveUp(f), Err: ErrTimeout}
	}
}

func (r Request) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if r.Timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, r.Timeout)
}

// begin registers a request at its node, once it may be sent.
func (g *Gate) begin(ctx context.Context, f *flight) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	err := g.awaitTurn(ctx, f.Request)
	if err != nil {
		return err
	}
	f.sentAt = time.Now()
	g.node(f.Node).flights[f] = true
	g.sending.Add(1)
	return nil
}

// awaitTurn returns nil once a request may be sent. The caller must hold g.mu, which is released while it waits.
func (g *Gate) awaitTurn(ctx context.Context, r Request) error {
	waiting, cancel := r.limit(ctx)
	defer cancel()
	for {
		earlier := g.node(r.Node).obstacleTo(r)
		switch {
		case earlier == nil:
			return errors.Join(context.Cause(ctx), g.lifetime.Err())
		case earlier.isOverdue, waiting.Err() != nil:
			return UnansweredError{Node: r.Node, Err: fmt.Errorf("%s is still unanswered, and %w", earlier.Name, ErrHeldBack)}
		}
		g.awaitChange(waiting)
	}
}

// awaitChange waits until a request ends or times out, or ctx is over. The caller must hold g.mu, which is released meanwhile.
func (g *Gate) awaitChange(ctx context.Context) {
	changed := g.changed
	g.mu.Unlock()
	defer g.mu.Lock()
	select {
	case <-changed:
	case <-ctx.Done():
	}
}

func (g *Gate) announceChange() {
	close(g.changed)
	g.changed = make(chan struct{})
}

// giveUp marks a request as overdue, and returns the node that has it.
func (g *Gate) giveUp(f *flight) (node string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f.isOverdue = true
	g.node(f.Node).answeringSince = time.Time{}
	g.announceChange()
	return f.Node
}

func (g *Gate) end(f *flight, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.release(f, err)
	g.node(f.Node).noteEnd(f, err)
	g.announceChange()
}

// AwaitIdle waits until a node has no request in flight, for up to a timeout.
func (g *Gate) AwaitIdle(ctx context.Context, name string, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	g.mu.Lock()
	defer g.mu.Unlock()
	for ctx.Err() == nil && len(g.node(name).flights) > 0 {
		g.awaitChange(ctx)
	}
}
