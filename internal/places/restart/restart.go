// Package restart starts a node again after a fault has ended it. Every built-in system uses it, in every place.
package restart

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xerrors"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	// defaultTimeout limits a restart whose context has no deadline. A caller's deadline is a setting of the user.
	defaultTimeout = 3 * time.Minute
	retryPause     = time.Second
)

// Procedure says how the nodes of a cluster are restarted.
type Procedure struct {
	// Start launches a node, and Died reports the nodes that have exited, as in systems.Hosts.
	Start func(ctx context.Context, node string) error
	Died  func() error
	// Serves returns nil if a node serves.
	Serves func(ctx context.Context, node string) error
	// IsWorthRetry reports whether a node that has exited during its start is started again, as an operator would
	// do. For example, a broker of Kafka exits as long as its old session with ZooKeeper lasts. If it is nil, every
	// exit is a crash.
	IsWorthRetry func(*local.DiedError) bool
}

// Run starts a node on its data, and returns once it serves. It may be called for several nodes at once.
func (p Procedure) Run(ctx context.Context, node string) error {
	if _, isLimited := ctx.Deadline(); !isLimited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultTimeout)
		defer cancel()
	}
	for {
		if err := p.Start(ctx, node); err != nil {
			return err
		}
		err := systems.Await(ctx, attempt{p, node}, node+" to serve", func() error { return p.Serves(ctx, node) })
		if !p.shouldRetry(err) || !sleep.For(ctx, retryPause) {
			return err
		}
	}
}

// shouldRetry reports whether an attempt has failed only because of exits that are worth a retry.
func (p Procedure) shouldRetry(err error) bool {
	isFinal := func(part error) bool { return p.nodeToRetry(part) == "" }
	return err != nil && !slices.ContainsFunc(xerrors.Unjoin(err), isFinal)
}

// nodeToRetry returns the node of an exit that is worth a retry, and "" for any other error.
func (p Procedure) nodeToRetry(err error) string {
	died, isExit := errors.AsType[*local.DiedError](err)
	if !isExit || p.IsWorthRetry == nil || !p.IsWorthRetry(died) {
		return ""
	}
	return died.Node
}

// attempt is one start of a node.
type attempt struct {
	procedure Procedure
	node      string
}

// Died returns the exits that end the attempt. It leaves out those that the restart of another node is about to retry.
func (a attempt) Died() error {
	isRetriedElsewhere := func(exit error) bool {
		node := a.procedure.nodeToRetry(exit)
		return node != "" && node != a.node
	}
	return errors.Join(slices.DeleteFunc(xerrors.Unjoin(a.procedure.Died()), isRetriedElsewhere)...)
}
