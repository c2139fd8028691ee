package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// createPartition creates a topic with one partition, and waits until its first replica leads it.
func (c *cluster) createPartition(topic string, replicas ...int32) {
	c.t.Helper()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: topic, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
	}}
	client := c.newKafkaClient(superUser, c.broker(replicas[0]).address)
	c.await("the creation of "+topic, func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, client)
		if err != nil || response.Topics[0].ErrorCode == kerr.TopicAlreadyExists.Code {
			return err
		}
		return kerr.ErrorForCode(response.Topics[0].ErrorCode)
	})
	c.awaitLeaderOnAllBrokers(topic, 0, replicas[0])
}

// produce writes some bytes to partition 0 of a topic, as a client that knows only one broker.
func (c *cluster) produce(through *broker, topic string, acks kgo.Acks, size int) {
	c.t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(through.address), kgo.RequiredAcks(acks), kgo.DisableIdempotentWrite(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	c.must("create a producer", err)
	defer client.Close()
	c.await("a write to "+topic, func(ctx context.Context) error {
		return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: make([]byte, size)}).FirstErr()
	})
}

// awaitPartition waits until a broker's view of partition 0 of a topic fulfils a condition.
func (c *cluster) awaitPartition(b *broker, topic string, condition func(kmsg.MetadataResponseTopicPartition) bool) {
	c.t.Helper()
	c.await("a change of "+topic, func(ctx context.Context) error {
		p, err := b.partition(ctx, topic, 0)
		if err == nil && !condition(p) {
			err = fmt.Errorf("%s has %+v", b.name, p)
		}
		return err
	})
}

// awaitUnlisted waits until broker 1 no longer lists another broker.
func (c *cluster) awaitUnlisted(id int32) {
	c.t.Helper()
	c.await(fmt.Sprintf("broker %d to leave the cluster", id), func(ctx context.Context) error {
		metadata, err := c.broker(1).metadata(ctx)
		if err == nil && slices.ContainsFunc(metadata.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == id }) {
			err = errors.New("it is still listed")
		}
		return err
	})
}

// inFolders returns the paths below a broker's data folder that match a pattern. There must be some.
func (c *cluster) inFolders(b *broker, pattern string) []string {
	c.t.Helper()
	paths, err := filepath.Glob(filepath.Join(b.dataDir(), pattern))
	if len(paths) == 0 {
		c.t.Fatalf("%s has no %s: %v", b.name, pattern, err)
	}
	return paths
}

// moveReplicasOffBroker3 assigns each of its partitions to the other two brokers.
func (c *cluster) moveReplicasOffBroker3() {
	c.t.Helper()
	c.await("the replicas to leave broker 3", func(ctx context.Context) error {
		topics, err := c.admin.ListTopicsWithInternal(ctx)
		topics.EachPartition(func(p kadm.PartitionDetail) {
			if slices.Contains(p.Replicas, 3) {
				err = errors.Join(err, errors.New("it still has one"), c.tryReassign(ctx, p.Topic, p.Partition, []int32{1, 2}))
			}
		})
		return err
	})
}
