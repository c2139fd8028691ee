package places

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// shutdownTimeout is how long a node has to end in order before it is killed.
const shutdownTimeout = 10 * time.Second

// Change shuts the node down if it runs, and changes the command of its later starts. Its folder
// and its log stay.
func (n *Node) Change(ctx context.Context, change func(*Command)) error {
	ending, cancel := context.WithTimeout(ctx, shutdownTimeout)
	defer cancel()
	if err := n.Terminate(ending); err != nil && n.Asleep() != ErrStopped {
		return err
	}
	change(&n.command)
	if m, ok := n.member.(*docker.Member); ok {
		contained, err := n.container(ctx)
		if err != nil {
			return err
		}
		return m.Replace(ctx, contained)
	}
	process, err := n.process()
	if err == nil {
		n.member.(*local.Member).Replace(process)
	}
	return err
}

// Command returns the command that runs another program in the servers' place, without arguments.
func (s *Servers) Command(ctx context.Context, program Program) (Command, error) {
	return s.place.command(ctx, program, map[string]string{})
}
