package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/stalemate-io/stalemate/systems/zookeeper"
)

// Reign implements systems.Reigning: it names the active controller.
func (c *Cluster) Reign(ctx context.Context) (leader string, epoch int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*askTimeout)
	defer cancel()
	if c.options.Mode == ZooKeeper {
		return c.controllerFromZooKeeper(ctx)
	}
	return c.controllerFromQuorumState()
}

// quorumState is what a node has stored of the last election.
type quorumState struct{ LeaderID, LeaderEpoch int64 }

// controllerFromQuorumState reads what the nodes have stored of the last election. A request to a
// broker would not do: it is passed on to the old leader, and holds up those of clients.
func (c *Cluster) controllerFromQuorumState() (leader string, epoch int64, err error) {
	for _, id := range c.ids {
		var state quorumState
		text, err := os.ReadFile(filepath.Join(c.Members[string(id)].Dir, "data", "__cluster_metadata-0", "quorum-state"))
		if err == nil && json.Unmarshal(text, &state) == nil && state.LeaderID > 3000 && state.LeaderEpoch > epoch {
			leader = fmt.Sprint("c", state.LeaderID-3000)
			epoch = state.LeaderEpoch
		}
	}
	if m := c.Members[leader]; m == nil || m.Asleep() != nil {
		return "", 0, errors.New("no quorum names a leader that runs")
	}
	return leader, epoch, nil
}

// controllerFromZooKeeper asks ZooKeeper, because a broker that is cut off goes on naming the
// controller that it last heard of.
func (c *Cluster) controllerFromZooKeeper(ctx context.Context) (string, int64, error) {
	// In this order, an election in between cannot give the new epoch to the old controller.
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

// readZnodes reads znodes in order, from one server of ZooKeeper. If that server fails, the next call
// asks another. A server that is cut off opens no session, so it gives no old answers.
func (c *Cluster) readZnodes(ctx context.Context, paths ...string) (values [][]byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	servers := c.store.Nodes()
	failures := c.unanswered.Load()
	defer func() {
		if err != nil {
			c.unanswered.CompareAndSwap(failures, failures+1)
		}
	}()
	s, err := zookeeper.OpenSession([]string{c.store.ClientAddr(servers[failures%int64(len(servers))])}, nil, askTimeout, nil)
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
