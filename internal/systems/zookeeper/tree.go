package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/driving/tree"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file implements tree.Tree for ZooKeeper. That is the interface of the workload
// "coordination", in which clients create and delete znodes in a few folders, watch these folders,
// and run an election. tree_session.go has the sessions.
//
// A folder is a znode whose children the clients change and list. A client has one of several
// roles: a member changes the tree, and an auditor reads one server to compare it with the others.

// coordinationWorkload describes that workload. It leaves sessions to expire, so it is offered only
// for ensembles that the run starts itself.
func coordinationWorkload() systems.Workload {
	return systems.Workload{
		Name: "coordination", Model: "coordination", Places: []systems.Place{systems.Processes, systems.Containers},
		Paths: []systems.Path{{Name: PathGet, Promise: "ordered-lag", Text: "the server lists children from its own memory, and sets a watch"}},
	}
}

// znodeTree is the folders of one run. They are below the same root znode as the run's registers,
// whose servers and helper methods it reuses.
type znodeTree struct {
	registers *Registers
	options   Options
	// closingSessions counts the sessions that are being closed in the background.
	closingSessions sync.WaitGroup
}

// Tree implements tree.System.
func (r *running) Tree(run string) tree.Tree {
	return &znodeTree{registers: r.registers(run), options: r.ours.options}
}

func (z *znodeTree) Nodes() []string { return z.registers.Nodes() }

func (*znodeTree) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{}
}

// memberTimeout is the session timeout of the clients that change the tree. It is about as long as
// a failover, so that some sessions survive an election and others expire during a fault.
func (z *znodeTree) memberTimeout() time.Duration {
	return time.Duration(z.options.SyncLimit+1) * z.options.TickTime
}

// Expiry returns how long a healthy ensemble may take to expire an abandoned session. To the
// session timeout, it adds one tick for a follower to report the session's last request, and one
// because ZooKeeper rounds expiry times up to a tick.
func (z *znodeTree) Expiry() time.Duration {
	minTimeout, _ := time.ParseDuration(z.options.Set.Value("minSessionTimeout") + "ms")
	return max(z.memberTimeout(), minTimeout) + 2*z.options.TickTime
}

// Create creates the root and empty folders below it, through any server that answers.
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

// Open begins a session on the given server. The session moves on to the next server if its own
// fails, unless it is an auditor's, which must read one particular server.
func (z *znodeTree) Open(server string, role tree.Role) (tree.Session, error) {
	all := z.registers.servers
	// Rotate the list of servers, so that the given one comes first.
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

// Close waits for the sessions that are still being closed.
func (z *znodeTree) Close() error {
	z.closingSessions.Wait()
	return nil
}
