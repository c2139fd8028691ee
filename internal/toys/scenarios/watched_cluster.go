package scenarios

import (
	"context"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
)

// watchedCluster notes when the nemesis stops and starts nodes, which their own traces cannot show.
type watchedCluster struct {
	*processes.Cluster
	now func() time.Duration

	mu      sync.Mutex
	entries []sim.Entry
}

func (c *watchedCluster) Kill(ctx context.Context, name string) error {
	defer c.recordEntry(sim.Crashed, name)
	return c.Cluster.Kill(ctx, name)
}

func (c *watchedCluster) Start(ctx context.Context, name string) error {
	c.recordEntry(sim.Booted, name)
	return c.Cluster.Start(ctx, name)
}

func (c *watchedCluster) Pause(ctx context.Context, name string) error {
	defer c.recordEntry(sim.Paused, name)
	return c.Cluster.Pause(ctx, name)
}

func (c *watchedCluster) Resume(ctx context.Context, name string) error {
	c.recordEntry(sim.Resumed, name)
	return c.Cluster.Resume(ctx, name)
}

func (c *watchedCluster) recordEntry(kind sim.EntryKind, name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries = append(c.entries, sim.Entry{At: c.now(), Kind: kind, Node: node.ID(name)})
}

// takeEntries returns what was noted since the last call.
func (c *watchedCluster) takeEntries() []sim.Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	taken := c.entries
	c.entries = nil
	return taken
}
