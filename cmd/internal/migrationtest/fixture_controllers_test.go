package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const metadataTopic = "__cluster_metadata"

type controller struct {
	*node
	id int32
	// isFinalized makes the controller start without the migration flag and without ZooKeeper.
	isFinalized bool
	// direct sends requests to this controller and no other.
	direct *kgo.Broker
}

func (c *cluster) newController(id int32, address string) *controller {
	c.t.Helper()
	return &controller{
		node:   c.newNode(fmt.Sprintf("controller-%d", id), address),
		id:     id,
		direct: c.newKafkaClient(superUser, address).SeedBrokers()[0],
	}
}

// metadataLogDir returns the folder of the controller's log, its snapshots and its election state.
func (member *controller) metadataLogDir() string {
	return filepath.Join(member.dataDir(), metadataTopic+"-0")
}

// controller returns a controller by its id. The ids begin at firstControllerID.
func (c *cluster) controller(id int32) *controller {
	c.t.Helper()
	index := int(id - firstControllerID)
	if index < 0 || index >= len(c.controllers) {
		c.t.Fatalf("there is no controller %d", id)
	}
	return c.controllers[index]
}

// formatController gives a controller an empty data folder for a cluster. Kafka's storage tool would
// also record the release's metadata version, but that is the default, and the tool takes seconds.
func (c *cluster) formatController(member *controller, clusterID string) {
	c.t.Helper()
	c.must("remove the data of "+member.name, os.RemoveAll(member.dataDir()))
	identity := properties{"version": "1", "cluster.id": clusterID, "node.id": fmt.Sprint(member.id)}
	c.writeFile(filepath.Join(member.dataDir(), "meta.properties"), identity.String())
}

// startController starts a controller again, and waits until it answers. There may be no leader yet.
func (c *cluster) startController(id int32) {
	c.t.Helper()
	member := c.controller(id)
	c.launchController(member)
	c.awaitController(member)
}

func (c *cluster) stopController(id int32) {
	c.t.Helper()
	c.stop(c.controller(id).node)
}

func (c *cluster) killController(id int32) {
	c.t.Helper()
	c.kill(c.controller(id).node)
}

// restartController stops and starts a controller, and waits until the quorum has a leader.
func (c *cluster) restartController(id int32) {
	c.t.Helper()
	c.stopController(id)
	c.startController(id)
	c.awaitQuorum()
}

func (c *cluster) launchController(member *controller) {
	c.t.Helper()
	c.launch(member.node, "kafka.Kafka", c.controllerProperties(member))
}

func (c *cluster) awaitController(member *controller) {
	c.t.Helper()
	c.await(member.name+" to answer", func(ctx context.Context) error {
		_, err := member.requestQuorumState(ctx)
		return err
	})
}

// quorumState is what the leader of the quorum says about the metadata log.
type quorumState struct {
	leaderID      int32
	epoch         int32
	highWatermark int64
}

// awaitQuorum waits until the quorum has a leader that has committed a record in its epoch.
func (c *cluster) awaitQuorum() quorumState {
	c.t.Helper()
	var state quorumState
	c.await("a leader of the quorum", func(ctx context.Context) error {
		failures := []error{errors.New("no controller leads")}
		for _, member := range c.controllers {
			if !member.isRunning() {
				continue
			}
			var err error
			state, err = member.quorumStateIfLeader(ctx)
			if err == nil {
				return nil
			}
			failures = append(failures, fmt.Errorf("%s: %w", member.name, err))
		}
		return errors.Join(failures...)
	})
	return state
}

func (member *controller) requestQuorumState(ctx context.Context) (*kmsg.DescribeQuorumResponse, error) {
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = metadataTopic
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = append(request.Topics, topic)
	return request.RequestWith(ctx, member.direct)
}

func (member *controller) quorumStateIfLeader(ctx context.Context) (quorumState, error) {
	response, err := member.requestQuorumState(ctx)
	if err != nil {
		return quorumState{}, err
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return quorumState{}, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return quorumState{}, errors.New("the response does not describe exactly one partition")
	}
	partition := response.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(partition.ErrorCode); err != nil {
		return quorumState{}, err
	}
	if partition.HighWatermark <= 0 {
		return quorumState{}, errors.New("the leader has no high watermark yet")
	}
	return quorumState{leaderID: partition.LeaderID, epoch: partition.LeaderEpoch, highWatermark: partition.HighWatermark}, nil
}

// awaitSnapshot waits until the leader of the quorum has a snapshot. It needs options.EarlySnapshots.
func (c *cluster) awaitSnapshot() {
	c.t.Helper()
	leader := c.controller(c.awaitQuorum().leaderID)
	c.await("a snapshot of "+leader.name, func(context.Context) error {
		entries, err := os.ReadDir(leader.metadataLogDir())
		if err != nil {
			return err
		}
		for _, entry := range entries {
			if filepath.Ext(entry.Name()) == ".checkpoint" {
				return nil
			}
		}
		return errors.New("there is none")
	})
}

// controllerLogLines returns the lines that contain a text in the output of all controllers so far.
func (c *cluster) controllerLogLines(text string) []string {
	c.t.Helper()
	var lines []string
	for _, member := range c.controllers {
		lines = append(lines, c.logLines(member.node, text)...)
	}
	return lines
}
