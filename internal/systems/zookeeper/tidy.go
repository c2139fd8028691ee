package zookeeper

import (
	"context"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file removes the znodes that a run has created in the user's ensemble. "stalemate clean"
// uses it after a run was killed. All znodes of a run are below one root, which is derived from the
// run's name.

// DataOf implements systems.ClusterAbilities.DataOf. It describes a run's data for a message to the user.
func (r *running) DataOf(run string) string {
	return "the znodes of " + r.registers(run).root
}

// RemoveData implements systems.ClusterAbilities.RemoveData. It deletes a run's znodes through any server that answers,
// and reports whether there were any.
func (r *running) RemoveData(ctx context.Context, run string) (bool, error) {
	registers := r.registers(run)
	var found atomic.Bool // atomic, because the callback may still be running after a timeout
	err := systems.OnAny(ctx, registers.servers, func(ctx context.Context, server Server) error {
		// once opens a new session for this one call.
		return registers.once(ctx, server, func(ctx context.Context, s *Session) error {
			if _, _, err := s.Children(registers.root); err == nil {
				found.Store(true)
			}
			return registers.remove(ctx, s)
		})
	})
	return found.Load(), err
}
