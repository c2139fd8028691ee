package places

import (
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Terminate implements systems.Hosts. It fails if the node is not running.
func (g Group) Terminate(ctx context.Context, node string) error {
	n := g.groupOf(node).Members[node]
	if n == nil {
		return fmt.Errorf("no node %q: expected one of %v", node, g.names)
	}
	return n.terminateWithin(ctx, systems.DefaultGracePeriod)
}

// terminateWithin is like Terminate, and reports if the node had to be killed.
func (n *Node) terminateWithin(ctx context.Context, gracePeriod time.Duration) error {
	grace, cancel := context.WithTimeout(ctx, gracePeriod)
	defer cancel()
	if err := n.Terminate(grace); err != nil {
		return err
	}
	if grace.Err() != nil && ctx.Err() == nil {
		return &systems.ShutdownTimeoutError{Node: n.Name, GracePeriod: gracePeriod}
	}
	return ctx.Err()
}
