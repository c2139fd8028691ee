package experiment

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// canaryClient is a client that connects with its first operation, and tries again with each one until that succeeds. Its
// requests go through a gate, so one that has timed out goes on, and keeps the client busy until it has ended.
type canaryClient struct {
	gate    *inflight.Gate
	request inflight.Request
	open    func(context.Context) (systems.Client, error)
	// openTimeout limits one attempt to connect.
	openTimeout time.Duration
	// readsCache means that an operation sends no request.
	readsCache bool

	// inUse is held while a call of client is running. client is nil until it is connected.
	inUse  sync.Mutex
	client systems.Client
	// identity is the last one that client had while it was not in use.
	identity string
	// lastTimeout is the error of the last request that timed out.
	lastTimeout error
}

// client returns a client that is not connected yet. Its path is empty if it writes.
func (c *Canary) client(node, path string) *canaryClient {
	request := inflight.Request{Node: node, Kind: "canary " + path, Name: "a read on " + path}
	if path == "" {
		request.Name = "a write"
	}
	return &canaryClient{
		gate: c.gate, request: request,
		open: func(ctx context.Context) (systems.Client, error) { return c.keys.Open(ctx, node, path) },
		// The reason for a failure is to be known before the operation that waits for it ends.
		openTimeout: c.patience(c.load.Timeout * 9 / 10),
	}
}

// callThroughGate calls use on an idle client, and waits for it until ctx is over.
func callThroughGate[T any](ctx context.Context, c *canaryClient, use func(context.Context) (T, error)) (T, error) {
	value, err := inflight.Send(ctx, c.gate, c.request, func(ctx context.Context) (T, error) {
		c.inUse.Lock()
		defer c.inUse.Unlock()
		return use(ctx)
	})
	if errors.Is(err, inflight.ErrTimeout) {
		c.lastTimeout = err
	}
	return value, err
}

// connect waits until the client is connected and idle, or ctx is over.
func (c *canaryClient) connect(ctx context.Context) error {
	if !c.inUse.TryLock() {
		return fmt.Errorf("%w, and %w", c.lastTimeout, inflight.ErrHeldBack)
	}
	isConnected := c.client != nil
	c.inUse.Unlock()
	if isConnected {
		return nil
	}
	_, err := callThroughGate(ctx, c, func(ctx context.Context) (struct{}, error) {
		ctx, cancel := context.WithTimeout(ctx, c.openTimeout)
		defer cancel()
		client, err := c.open(ctx)
		if err == nil {
			c.client = client
		}
		return struct{}{}, err
	})
	return err
}

func (c *canaryClient) Prepare(context.Context, *systems.Op) error { return nil }

func (c *canaryClient) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	if err := c.connect(ctx); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	if c.readsCache {
		return c.client.Invoke(ctx, op)
	}
	outcome, err := callThroughGate(ctx, c, func(ctx context.Context) (systems.Outcome, error) {
		outcome := c.client.Invoke(ctx, op)
		return outcome, outcome.Err
	})
	switch {
	case err == nil, outcome.Err != nil:
		return outcome
	case errors.Is(err, inflight.ErrTimeout):
		return systems.Outcome{Type: histories.Info, Err: err}
	}
	return systems.Outcome{Type: histories.Fail, Err: err}
}

func (c *canaryClient) Identity() string {
	if c.inUse.TryLock() {
		defer c.inUse.Unlock()
		if c.client != nil {
			c.identity = c.client.Identity()
		}
	}
	return c.identity
}

// Close may be called once the gate is closed.
func (c *canaryClient) Close() error {
	if c.client == nil {
		return nil
	}
	return c.client.Close()
}
