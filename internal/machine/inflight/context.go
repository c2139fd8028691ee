package inflight

import (
	"context"
	"time"
)

// The clients of a system serve both runs, which have no gate, and watches. The functions of this file let such a client
// take part in a request that a gate sends. With any other context, they change nothing.

type (
	flightKey struct{}
	watchKey  struct{}
)

// ForWatch marks the context of a watch. The context of each request that a gate sends is marked too.
func ForWatch(ctx context.Context) context.Context { return context.WithValue(ctx, watchKey{}, true) }

// IsForWatch reports whether a context is marked. A client must then not repeat a request that it has given up.
func IsForWatch(ctx context.Context) bool { return ctx.Value(watchKey{}) != nil }

// Redirect says that a request goes to another node than the gate was told, as when a client follows the leader. The
// request must not be sent if that returns an error, which is ErrHeldBack.
func Redirect(ctx context.Context, to string) error {
	f, isGated := ctx.Value(flightKey{}).(*flight)
	if !isGated {
		return nil
	}
	g := f.gate
	g.mu.Lock()
	defer g.mu.Unlock()
	if f.Node == to {
		return nil
	}
	// The request leaves its node first, so that two requests cannot wait for each other's place.
	delete(g.node(f.Node).flights, f)
	g.announceChange()
	f.Node = to
	err := g.awaitTurn(ctx, f.Request)
	if err != nil {
		return err
	}
	f.sentAt = time.Now()
	g.node(to).flights[f] = true
	return nil
}

// WithoutTimeout removes the deadlines that were added to the context of a request that a gate sends. It returns any other
// context as it is.
func WithoutTimeout(ctx context.Context) context.Context {
	f, isGated := ctx.Value(flightKey{}).(*flight)
	if !isGated {
		return ctx
	}
	return context.WithValue(f.gate.lifetime, flightKey{}, f)
}
