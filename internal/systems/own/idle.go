package own

import (
	"errors"
	"slices"
	"sync"
)

// idleClients are open clients that nobody uses. The run takes over the clients of the preflight, since a
// program may be slow to start.
type idleClients struct {
	mu  sync.Mutex
	all []*client
}

func (idle *idleClients) put(c *client) {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	idle.all = append(idle.all, c)
}

// take returns a client of a node and a path, or nil.
func (idle *idleClients) take(node, path string) *client {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	for i, c := range idle.all {
		if c.home == node && c.path == path {
			idle.all = slices.Delete(idle.all, i, i+1)
			return c
		}
	}
	return nil
}

func (idle *idleClients) close() (err error) {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	for _, c := range idle.all {
		err = errors.Join(err, c.Close())
	}
	idle.all = nil
	return err
}
