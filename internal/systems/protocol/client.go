package protocol

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// Message is a request or a response. Messages are values: neither side changes
// one after it was sent.
type Message any

// Errors of a call. A request that timed out may still arrive, and be acted upon, at
// any later time: the outcome is unknown. So it is after ErrReset, which comes sooner.
var (
	ErrTimeout     = errors.New("no answer in time")
	ErrUnreachable = errors.New("refused: nobody listens there")
	ErrReset       = errors.New("connection reset before an answer came: the outcome is unknown")
)

// Client is one client of a cluster. Start begins what it does; the rest follows from
// what it asks of its Env, the same in the simulator as on a real cluster.
type Client struct {
	ID    ID
	Start func(Env)
}

// Env is everything a client can do to the world. It asks for one thing at a time, and
// what it is called back with never comes before the call returns.
type Env interface {
	// Self is the client's own name.
	Self() ID
	// Now is the time since an arbitrary start.
	Now() time.Duration
	// Rand is the client's source of randomness.
	Rand() *rand.Rand
	// Call sends a request; done is called once, with the answer or an error.
	Call(to ID, request Message, timeout time.Duration, done func(Message, error))
	// After calls f once d has passed.
	After(d time.Duration, f func())
}

// Caller sends the requests of one client of a real cluster, one at a time.
type Caller interface {
	// Call returns with the answer, or with one of the errors above if there is
	// none within the timeout. When ctx is over it returns at once.
	Call(ctx context.Context, to ID, request Message, timeout time.Duration) (Message, error)
	// Close ends the connections.
	Close() error
}

// Ask sends a single request and closes the caller.
func Ask[A any](ctx context.Context, c Caller, to ID, request Message, timeout time.Duration) (*A, error) {
	m, err := c.Call(ctx, to, request, timeout)
	if err = errors.Join(err, c.Close()); err != nil {
		return nil, err
	}
	a, ok := m.(*A)
	if !ok {
		return nil, fmt.Errorf("%s answers %T: expected %T", to, m, a)
	}
	return a, nil
}
