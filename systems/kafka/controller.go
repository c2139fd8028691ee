package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/systems/zookeeper"
)

// Reign implements systems.Reigning: it names the active controller.
func (c *Cluster) Reign(ctx context.Context) (leader string, epoch int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*askTimeout)
	defer cancel()
	if c.options.Mode == ZooKeeper {
		return c.registeredController(ctx)
	}
	q := kmsg.NewPtrDescribeQuorumRequest()
	t := kmsg.NewDescribeQuorumRequestTopic()
	t.Topic, t.Partitions = "__cluster_metadata", []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}}
	q.Topics = append(q.Topics, t)
	r, err := c.request(ctx, q)
	if err != nil {
		return "", 0, err
	}
	for _, t := range r.(*kmsg.DescribeQuorumResponse).Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 && p.LeaderID > 3000 {
				return fmt.Sprintf("c%d", p.LeaderID-3000), int64(p.LeaderEpoch), nil
			}
		}
	}
	return "", 0, errors.New("no quorum names a leader")
}

// registeredController asks ZooKeeper, because a broker that is cut off goes on naming the
// controller that it last heard of.
func (c *Cluster) registeredController(ctx context.Context) (string, int64, error) {
	s, err := zookeeper.OpenSession([]string{c.store.ClientAddr(c.store.Nodes()[0])}, nil, askTimeout, nil)
	if err != nil {
		return "", 0, err
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { _ = s.Close() })()
	// In this order, an election in between cannot give the new epoch to the old controller.
	number, _, err := s.Get("/controller_epoch")
	if err != nil {
		return "", 0, fmt.Errorf("/controller_epoch: %w", err)
	}
	data, _, err := s.Get("/controller")
	if err != nil {
		return "", 0, fmt.Errorf("/controller: %w", err)
	}
	var controller struct{ BrokerID int }
	epoch, err := strconv.ParseInt(string(number), 10, 64)
	if err = errors.Join(err, json.Unmarshal(data, &controller)); err != nil {
		return "", 0, fmt.Errorf("the controller in ZooKeeper: %w", err)
	}
	return fmt.Sprint("b", controller.BrokerID), epoch, nil
}
