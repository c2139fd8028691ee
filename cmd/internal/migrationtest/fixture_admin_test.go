package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

// The methods in this file that return an error make one attempt, and are safe in any goroutine.
// Kafka reports most failures inside a response, so they return such failures as errors too.

const (
	producerByteRate = "producer_byte_rate"
	consumerByteRate = "consumer_byte_rate"
	// batchClientID has exactly one quota, a producerByteRate.
	batchClientID = "batch"

	ordersPartitionCount = 3
)

// newKafkaClient returns a client that is closed when the test ends. It logs in only if the cluster is secure.
func (c *cluster) newKafkaClient(u user, addresses ...string) *kgo.Client {
	c.t.Helper()
	settings := []kgo.Opt{
		kgo.SeedBrokers(addresses...),
		// The admin client caches metadata for this long, and the default would hide recent changes.
		kgo.MetadataMinAge(100 * time.Millisecond),
		// A controller logs an error for each periodic request for metadata, which it does not serve.
		kgo.MetadataMaxAge(time.Hour),
	}
	if c.options.Secure {
		login := plain.Auth{User: u.name, Pass: u.password}
		settings = append(settings, kgo.SASL(login.AsMechanism()))
	}
	client, err := kgo.NewClient(settings...)
	c.must("create a client of Kafka", err)
	c.t.Cleanup(client.Close)
	return client
}

// createInitialMetadata creates the topics orders and events, an ACL that lets User:alice read orders,
// and the quota of batchClientID.
func (c *cluster) createInitialMetadata() {
	c.t.Helper()
	c.createTopic("orders", ordersPartitionCount, map[string]*string{"retention.ms": new("86400000")})
	c.createTopic("events", 2, nil)
	c.createACLs(allow("alice", kadm.OpRead).Topics("orders"))
	c.setQuota(clientIDEntity(batchClientID), producerByteRate, 1<<20)
	c.awaitOnAllBrokers("the initial topics", func(ctx context.Context, b *broker) error {
		_, ordersErr := b.topic(ctx, "orders")
		_, eventsErr := b.topic(ctx, "events")
		return errors.Join(ordersErr, eventsErr)
	})
	c.awaitFullISRs()
}

// createTopic returns when the controller has acknowledged a topic with a replica on every broker.
func (c *cluster) createTopic(name string, partitions int32, configs map[string]*string) {
	c.t.Helper()
	c.await("the creation of "+name, func(ctx context.Context) error {
		_, err := c.admin.CreateTopic(ctx, partitions, brokerCount, configs, name)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil // the response to an earlier attempt was lost
		}
		return err
	})
}

// allow begins a literal ACL for a user on any host. The caller adds the resource.
func allow(userName string, operation kadm.ACLOperation) *kadm.ACLBuilder {
	return kadm.NewACLs().Allow("User:" + userName).AllowHosts("*").Operations(operation).ResourcePatternType(kadm.ACLPatternLiteral)
}

func (c *cluster) createACLs(acls *kadm.ACLBuilder) {
	c.t.Helper()
	c.await("the creation of an ACL", func(ctx context.Context) error { return c.tryCreateACLs(ctx, acls) })
}

func (c *cluster) tryCreateACLs(ctx context.Context, acls *kadm.ACLBuilder) error {
	results, err := c.admin.CreateACLs(ctx, acls)
	for _, result := range results {
		err = errors.Join(err, result.Err)
	}
	return err
}

func clientIDEntity(name string) kadm.ClientQuotaEntity {
	return kadm.ClientQuotaEntity{{Type: "client-id", Name: &name}}
}

func userEntity(name string) kadm.ClientQuotaEntity {
	return kadm.ClientQuotaEntity{{Type: "user", Name: &name}}
}

func (c *cluster) setQuota(entity kadm.ClientQuotaEntity, key string, value float64) {
	c.t.Helper()
	c.await("the quota of "+entity.String(), func(ctx context.Context) error {
		return c.tryAlterQuotas(ctx, entity, kadm.AlterClientQuotaOp{Key: key, Value: value})
	})
}

func (c *cluster) tryAlterQuotas(ctx context.Context, entity kadm.ClientQuotaEntity, changes ...kadm.AlterClientQuotaOp) error {
	results, err := c.admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{Entity: entity, Ops: changes}})
	for _, result := range results {
		err = errors.Join(err, result.Err)
	}
	return err
}

// configError combines the error of a request that alters configs with the errors in its response.
func configError(results kadm.AlterConfigsResponses, err error) error {
	for _, result := range results {
		if result.Err != nil {
			err = errors.Join(err, fmt.Errorf("%w %s", result.Err, result.ErrMessage))
		}
	}
	return err
}

func (c *cluster) tryReassign(ctx context.Context, topic string, partition int32, replicas []int32) error {
	var request kadm.AlterPartitionAssignmentsReq
	request.Assign(topic, partition, replicas)
	results, err := c.admin.AlterPartitionAssignments(ctx, request)
	if err != nil {
		return err
	}
	return results.Error()
}

// tryElectPreferredLeader returns kerr.ElectionNotNeeded if the first replica already leads.
func (c *cluster) tryElectPreferredLeader(ctx context.Context, topic string, partition int32) error {
	var partitions kadm.TopicsSet
	partitions.Add(topic, partition)
	results, err := c.admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, partitions)
	if err != nil {
		return err
	}
	result, found := results[topic][partition]
	if !found {
		return fmt.Errorf("the response has no result for %s-%d", topic, partition)
	}
	return result.Err
}

// leaderMove describes a change of a partition's leader.
type leaderMove struct {
	topic                string
	partition            int32
	oldLeader, newLeader int32
}

// moveLeader makes another in-sync replica the leader, and waits until all running brokers know it.
func (c *cluster) moveLeader(topic string, partition int32) leaderMove {
	c.t.Helper()
	move := c.requestLeaderMove(topic, partition)
	c.awaitLeaderOnAllBrokers(topic, partition, move.newLeader)
	return move
}

// requestLeaderMove returns when the controller has acknowledged a new leader. Kafka has no request
// for that, so it puts another replica first and then asks for a preferred election.
func (c *cluster) requestLeaderMove(topic string, partition int32) leaderMove {
	c.t.Helper()
	move := leaderMove{topic: topic, partition: partition}
	var replicas []int32
	c.await("an in-sync follower", func(ctx context.Context) error {
		brokers := c.runningBrokers()
		if len(brokers) == 0 {
			return errors.New("no broker is running")
		}
		current, err := brokers[0].partition(ctx, topic, partition)
		if err != nil {
			return err
		}
		for i, replica := range current.Replicas {
			if replica != current.Leader && slices.Contains(current.ISR, replica) {
				move.oldLeader = current.Leader
				move.newLeader = replica
				replicas = slices.Concat(current.Replicas[i:], current.Replicas[:i])
				return nil
			}
		}
		return fmt.Errorf("%s-%d has the ISR %v", topic, partition, current.ISR)
	})
	c.await("the new order of replicas", func(ctx context.Context) error {
		return c.tryReassign(ctx, topic, partition, replicas)
	})
	c.await("the election", func(ctx context.Context) error {
		err := c.tryElectPreferredLeader(ctx, topic, partition)
		if errors.Is(err, kerr.ElectionNotNeeded) {
			return nil // an earlier attempt, or a concurrent churn, has elected the new leader
		}
		return err
	})
	return move
}

func (c *cluster) awaitLeaderOnAllBrokers(topic string, partition, leader int32) {
	c.t.Helper()
	goal := fmt.Sprintf("leader %d of %s-%d", leader, topic, partition)
	c.awaitOnAllBrokers(goal, func(ctx context.Context, b *broker) error {
		current, err := b.partition(ctx, topic, partition)
		if err != nil {
			return err
		}
		if current.Leader != leader {
			return fmt.Errorf("it names leader %d", current.Leader)
		}
		return nil
	})
}
