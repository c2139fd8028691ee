package redis

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// OpenAt implements systems.DataAbilities.OpenAt. Only clients of the master stay: the other paths are defined by
// where they lead.
func (r *registers) OpenAt(ctx context.Context, node, path string) (systems.Client, error) {
	if path == pathReplica || path == pathAny {
		return r.Open(ctx, node, path)
	}
	return &client{registers: r, node: node, path: path, stays: true}, nil
}

// Accepts implements systems.DataAbilities.Accepts. A replica is a master from its promotion on, which is before
// the Sentinels name it.
func (r *registers) Accepts(ctx context.Context, node string) bool {
	ctx, cancel := context.WithTimeout(ctx, lookEvery)
	defer cancel()
	c := &client{registers: r, node: node, stays: true}
	defer c.Close()
	_, _, err := c.connect(ctx)
	return err == nil
}
