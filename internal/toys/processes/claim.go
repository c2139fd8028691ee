package processes

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
)

// Claim implements systems.ClusterAbilities.Claim for the controllers.
func (c *Cluster) Claim(ctx context.Context, name string) (epoch int64, leads bool, err error) {
	if !slices.Contains(c.options.ControllerIDs(), node.ID(name)) {
		return 0, false, errors.ErrUnsupported
	}
	a, err := c.believes(ctx, node.ID(name), protocol.Partition{Topic: "t"}, protocol.ReadLeader)
	if err != nil || a.Error == protocol.NotController {
		return 0, false, err
	}
	epoch, err = c.elections.lastEpoch(c.TraceFile(name))
	return epoch, true, err
}

// isElection reports whether a controller of either system traced that it became active.
func isElection(e *tcp.Entry) bool { return e.What == push.TraceElected || e.What == "active" }

// electionTracker follows the traces of controllers, whose answers do not contain their epoch.
type electionTracker struct {
	mu     sync.Mutex
	traces map[string]*followedTrace // by file
}

type followedTrace struct {
	tcp.Tail
	epoch int64
}

// lastEpoch returns the epoch of the last election in a trace.
func (e *electionTracker) lastEpoch(file string) (int64, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.traces == nil {
		e.traces = map[string]*followedTrace{}
	}
	if e.traces[file] == nil {
		e.traces[file] = &followedTrace{Tail: tcp.Tail{Path: file}}
	}
	t := e.traces[file]
	entries, err := t.Read()
	for i := range entries {
		if isElection(&entries[i]) {
			t.epoch = int64(entries[i].Epoch)
		}
	}
	return t.epoch, err
}
