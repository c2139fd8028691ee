package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/tree"
	"github.com/stalemate-io/stalemate/systems"
)

// coordinationWorkload describes the workload on trees. A run leaves sessions to expire, so it is not for
// ensembles that somebody else runs.
func coordinationWorkload() systems.Workload {
	return systems.Workload{
		Name: "coordination", Model: "coordination", Places: []systems.Place{systems.Processes, systems.Containers},
		Paths: []systems.Path{{Name: PathGet, Promise: "ordered-lag", Text: "the server lists children from its own memory, and sets a watch"}},
	}
}

// znodeTree is the tree of one run. It shares its root with the run's registers.
type znodeTree struct {
	registers       *Registers
	options         Options
	closingSessions sync.WaitGroup
}

func (r *running) Tree(run string) tree.Tree {
	return &znodeTree{registers: r.registers(run), options: r.ours.options}
}

func (z *znodeTree) Nodes() []string { return z.registers.Nodes() }

// memberTimeout lets some sessions outlast an election, and others expire during a fault.
func (z *znodeTree) memberTimeout() time.Duration {
	return time.Duration(z.options.SyncLimit+1) * z.options.TickTime
}

// Expiry adds a tick for a follower to report the session's last request, and one for rounding.
func (z *znodeTree) Expiry() time.Duration {
	minTimeout, _ := time.ParseDuration(z.options.Set.Value("minSessionTimeout") + "ms")
	return max(z.memberTimeout(), minTimeout) + 2*z.options.TickTime
}

func (z *znodeTree) Create(ctx context.Context, folders []string) error {
	r := z.registers
	ctx, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	err := systems.OnAny(ctx, r.servers, func(ctx context.Context, server Server) error {
		return r.once(ctx, server, func(_ context.Context, s *Session) error {
			err := r.createRoot(s)
			for i := 0; i < len(folders) && err == nil; i++ {
				if _, err = s.Create(r.znode(folders[i]), nil, 0, r.acl); errors.Is(err, zk.ErrNodeExists) {
					err = nil // an earlier attempt created it
				}
			}
			return err
		})
	})
	if err != nil {
		return fmt.Errorf("creating the znodes below %s: %w", r.root, err)
	}
	return nil
}

func (z *znodeTree) Open(server string, role tree.Role) (tree.Session, error) {
	all := z.registers.servers
	home := slices.IndexFunc(all, func(s Server) bool { return s.Name == server })
	servers := slices.Concat(all[home:], all[:home])
	timeout := DefaultSession
	switch role {
	case tree.Member:
		timeout = z.memberTimeout()
	case tree.Auditor:
		servers = servers[:1]
	}
	return z.openSession(servers, timeout)
}

func (z *znodeTree) Close() error {
	z.closingSessions.Wait()
	return nil
}
