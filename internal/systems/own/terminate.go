package own

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Terminate implements systems.Hosts.
func (c *cluster) Terminate(ctx context.Context, node string) error {
	c.killed.set(node, time.Time{})
	in := c.contenders[node]
	if in == nil {
		return c.hosts().Terminate(ctx, node)
	}
	return c.whileRunning(ctx, in, func() error { return c.terminateInstance(ctx, in) })
}

// terminateInstance does not call NoteKill, unlike killInstance: an instance may resign at any moment of its shutdown.
func (c *cluster) terminateInstance(ctx context.Context, in *contender) error {
	in.isKilled.Store(true) // so that the supervisor leaves the restart to the fault
	err := c.hosts().Terminate(ctx, in.Name)
	if _, wasKilled := errors.AsType[*systems.ShutdownTimeoutError](err); err != nil && !wasKilled {
		in.isKilled.Store(false)
	}
	return err
}
