package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// This file finds the active controller of a cluster that the run has started itself. It does not
// rely on the brokers' answers, which may be stale during a fault.

// Reign implements systems.ClusterAbilities.Reign. It returns the active controller and its epoch.
func (c *Cluster) Reign(ctx context.Context) (leader string, epoch int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*askTimeout)
	defer cancel()
	if c.options.Mode == ZooKeeper {
		return c.controllerFromZooKeeper(ctx)
	}
	return c.controllerFromQuorumState()
}

// quorumState is the part of a KRaft node's quorum-state file that records the last election.
type quorumState struct{ LeaderID, LeaderEpoch int64 }

// controllerIDOffset is the difference between a KRaft controller's node id and the number in its
// name: c1 has the id 3001.
const controllerIDOffset = 3000

// controllerFromQuorumState returns the leader with the highest epoch in the nodes' quorum-state
// files. It fails if that controller is stopped or paused.
//
// It reads files because a broker would forward a DescribeQuorum request to the old leader, and the
// clients' forwarded requests would queue up behind it.
func (c *Cluster) controllerFromQuorumState() (leader string, epoch int64, err error) {
	for _, id := range c.ids {
		var state quorumState
		text, err := os.ReadFile(filepath.Join(c.Members[string(id)].Dir, metadataLogFolder, "quorum-state"))
		if err != nil || json.Unmarshal(text, &state) != nil {
			continue
		}
		namesLeader := state.LeaderID > controllerIDOffset // it is -1 during an election
		if namesLeader && state.LeaderEpoch > epoch {
			leader = fmt.Sprint("c", state.LeaderID-controllerIDOffset)
			epoch = state.LeaderEpoch
		}
	}
	if m := c.Members[leader]; m == nil || m.Asleep() != nil {
		return "", 0, errors.New("no quorum names a leader that runs")
	}
	return leader, epoch, nil
}

// controllerFromZooKeeper reads the controller and its epoch from ZooKeeper. A broker that is cut
// off would go on naming the controller that it last heard of.
func (c *Cluster) controllerFromZooKeeper(ctx context.Context) (string, int64, error) {
	// Read the epoch first. An election between the two reads then cannot pair the new epoch with
	// the old controller.
	values, err := c.readZnodes(ctx, "/controller_epoch", "/controller")
	if err != nil {
		return "", 0, err
	}
	epochText := values[0]
	data := values[1]
	var controller struct{ BrokerID int }
	epoch, err := strconv.ParseInt(string(epochText), 10, 64)
	if err = errors.Join(err, json.Unmarshal(data, &controller)); err != nil {
		return "", 0, fmt.Errorf("the controller in ZooKeeper: %w", err)
	}
	return fmt.Sprint("b", controller.BrokerID), epoch, nil
}

// readZnodes reads znodes in the given order, in a new session with one ZooKeeper server. If that
// fails, the next call uses the next server. A server that is cut off opens no new session, so it
// cannot return old values.
func (c *Cluster) readZnodes(ctx context.Context, paths ...string) (values [][]byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	servers := c.store.Nodes()
	failures := c.unanswered.Load() // counts the failed calls, and so selects the server
	server := servers[failures%int64(len(servers))]
	defer func() {
		if err != nil {
			c.unanswered.CompareAndSwap(failures, failures+1)
		}
	}()
	s, err := zookeeper.OpenSession([]string{c.store.ClientAddr(server)}, nil, askTimeout, nil)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { _ = s.Close() })()
	for _, path := range paths {
		value, _, err := s.Get(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		values = append(values, value)
	}
	return values, nil
}
