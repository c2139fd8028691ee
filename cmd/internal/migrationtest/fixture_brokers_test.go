package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// brokerMode selects the settings with which a broker starts.
type brokerMode int

const (
	zooKeeperMode brokerMode = iota
	// migratingMode is a ZooKeeper broker that also registers with the KRaft quorum.
	migratingMode
	kraftMode
)

type broker struct {
	*node
	id int32
	// internalAddress is where other nodes reach the broker. It differs from the address for clients,
	// as in most real clusters, so that a comparison of addresses has to pick the right listener.
	internalAddress string
	mode            brokerMode
	// direct sends requests to this broker and no other.
	direct *kgo.Broker
	// toControllers and toBrokers carry its connections to those nodes, in a cluster from startKRaft.
	toControllers, toBrokers []*proxy
}

func (c *cluster) newBroker(id int32, address, internalAddress string) *broker {
	c.t.Helper()
	return &broker{
		node:            c.newNode(fmt.Sprintf("broker-%d", id), address),
		id:              id,
		internalAddress: internalAddress,
		direct:          c.newKafkaClient(superUser, address).SeedBrokers()[0],
	}
}

func (c *cluster) broker(id int32) *broker {
	c.t.Helper()
	if id < 1 || id > brokerCount {
		c.t.Fatalf("there is no broker %d", id)
	}
	return c.brokers[id-1]
}

func (c *cluster) runningBrokers() []*broker {
	var running []*broker
	for _, b := range c.brokers {
		if b.isRunning() {
			running = append(running, b)
		}
	}
	return running
}

// startBroker starts a broker in its current mode, and waits until the cluster has accepted it.
func (c *cluster) startBroker(id int32) {
	c.t.Helper()
	c.launchBroker(c.broker(id))
	c.awaitBroker(c.broker(id))
}

// stopBroker ends a broker with a controlled shutdown.
func (c *cluster) stopBroker(id int32) {
	c.t.Helper()
	c.stop(c.broker(id).node)
}

// restartBroker is one step of a rolling restart. It returns when all replicas are in sync again.
func (c *cluster) restartBroker(id int32) {
	c.t.Helper()
	c.stopBroker(id)
	c.startBroker(id)
	c.awaitFullISRs()
}

func (c *cluster) launchBroker(b *broker) {
	c.t.Helper()
	if b.mode != kraftMode {
		// A broker exits if the registration of its previous process is still there.
		c.await("the old ZooKeeper session of "+b.name+" to end", func(context.Context) error {
			return c.errIfZnodeExists(fmt.Sprintf("/brokers/ids/%d", b.id))
		})
	}
	c.launch(b.node, "kafka.Kafka", c.brokerProperties(b))
}

// awaitBroker waits until a broker lists itself, which shows that the controller has sent it metadata.
func (c *cluster) awaitBroker(b *broker) {
	c.t.Helper()
	c.await(b.name+" to join the cluster", func(ctx context.Context) error {
		metadata, err := b.metadata(ctx)
		if err != nil {
			return err
		}
		for _, listed := range metadata.Brokers {
			if listed.NodeID == b.id {
				return nil
			}
		}
		return errors.New("it does not list itself")
	})
}

// awaitFullISRs waits until every running broker says that all replicas of all partitions are in sync.
func (c *cluster) awaitFullISRs() {
	c.t.Helper()
	c.await("full ISRs", c.errUnlessISRsAreFull)
}

func (c *cluster) errUnlessISRsAreFull(ctx context.Context) error {
	for _, b := range c.runningBrokers() {
		metadata, err := b.metadata(ctx)
		if err != nil {
			return err
		}
		if len(metadata.Brokers) != brokerCount {
			return fmt.Errorf("%s lists %d brokers", b.name, len(metadata.Brokers))
		}
		for _, topic := range metadata.Topics {
			for _, p := range topic.Partitions {
				if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
					return fmt.Errorf("%s says that %s-%d has leader %d, replicas %v and ISR %v",
						b.name, *topic.Topic, p.Partition, p.Leader, p.Replicas, p.ISR)
				}
			}
		}
	}
	return nil
}

// metadata returns what this broker knows about all topics.
func (b *broker) metadata(ctx context.Context) (*kmsg.MetadataResponse, error) {
	response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, b.direct)
	if err != nil {
		return nil, fmt.Errorf("request metadata from %s: %w", b.name, err)
	}
	return response, nil
}

// topic returns what this broker knows about a topic, or kerr.UnknownTopicOrPartition.
func (b *broker) topic(ctx context.Context, name string) (kmsg.MetadataResponseTopic, error) {
	metadata, err := b.metadata(ctx)
	if err != nil {
		return kmsg.MetadataResponseTopic{}, err
	}
	for _, topic := range metadata.Topics {
		if *topic.Topic == name {
			return topic, nil
		}
	}
	return kmsg.MetadataResponseTopic{}, fmt.Errorf("%s on %s: %w", name, b.name, kerr.UnknownTopicOrPartition)
}

// partition returns what this broker knows about a partition, or kerr.UnknownTopicOrPartition.
func (b *broker) partition(ctx context.Context, topicName string, number int32) (kmsg.MetadataResponseTopicPartition, error) {
	topic, err := b.topic(ctx, topicName)
	if err != nil {
		return kmsg.MetadataResponseTopicPartition{}, err
	}
	index := slices.IndexFunc(topic.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Partition == number })
	if index < 0 {
		return kmsg.MetadataResponseTopicPartition{}, fmt.Errorf("%s-%d on %s: %w", topicName, number, b.name, kerr.UnknownTopicOrPartition)
	}
	return topic.Partitions[index], nil
}

// awaitOnAllBrokers waits until a check passes for every running broker.
func (c *cluster) awaitOnAllBrokers(goal string, check func(ctx context.Context, b *broker) error) {
	c.t.Helper()
	for _, b := range c.runningBrokers() {
		c.await(goal+" on "+b.name, func(ctx context.Context) error { return check(ctx, b) })
	}
}
