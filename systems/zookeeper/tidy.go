package zookeeper

import (
	"context"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/systems"
)

// DataOf implements systems.Tidy.
func (r *running) DataOf(run string) string {
	return "the znodes of " + r.Registers(run, "").(*Registers).root
}

// RemoveData implements systems.Tidy.
func (r *running) RemoveData(ctx context.Context, run string) (bool, error) {
	keys := r.Registers(run, "").(*Registers)
	var found atomic.Bool // a request may outlive the wait for it
	err := systems.OnAny(ctx, keys.servers, func(ctx context.Context, server Server) error {
		return keys.once(ctx, server, func(ctx context.Context, s *Session) error {
			if _, _, err := s.Children(keys.root); err == nil {
				found.Store(true)
			}
			return keys.remove(ctx, s)
		})
	})
	return found.Load(), err
}
