package systems

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Keys are what the clients of one run work on. No other run on the system uses them.
type Keys interface {
	// Nodes lists the names of the nodes.
	Nodes() []string
	// Open returns a client of node, once it is ready, for reads along path, or for
	// writes if path is empty.
	Open(ctx context.Context, node, path string) (Client, error)
	// Remove deletes all keys, after the last client is closed. It is for systems that
	// outlive the run.
	Remove(context.Context) error
	// Close ends what is still open after all clients are closed.
	Close() error
	// DataAbilities returns what else the keys can do.
	DataAbilities() DataAbilities
}

// Registers are the registers of one run.
type Registers interface {
	Keys
	// Create creates a register with its first value, through node. If that had an unknown
	// outcome, it may be repeated with another value.
	Create(ctx context.Context, node, key string, value histories.Value) Outcome
}

// ErrNoRegister is the error of a read if the server answered that it has no such register.
var ErrNoRegister = errors.New("the server does not have the register")

// OnAny does something through one node after another until it succeeds, for cleaning up when
// some nodes may not answer. Each gets an equal share of the time that is left.
func OnAny[N any](ctx context.Context, nodes []N, do func(context.Context, N) error) error {
	var errs []error
	for i, node := range nodes {
		one, cancel := ctx, func() {}
		if end, ok := ctx.Deadline(); ok {
			one, cancel = context.WithTimeout(ctx, time.Until(end)/time.Duration(len(nodes)-i))
		}
		err := do(one, node)
		cancel()
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// connectTimeout limits how long AwaitAny waits.
const connectTimeout = 15 * time.Second

// AwaitAny waits until one of the nodes that somebody else runs answers. The others may be down.
func AwaitAny(ctx context.Context, nodes Foreign, answers func(ctx context.Context, node string) error) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return Await(ctx, nodes, "a node to answer", func() error { return OnAny(ctx, nodes, answers) })
}
