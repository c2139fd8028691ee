package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka"
)

// Each test of this file makes brokers differ in what they know besides topics, repairs that, and sees the watch pass.

const (
	offsetsTopic      = "__consumer_offsets"
	transactionsTopic = "__transaction_state"
)

// The kinds of keys in FindCoordinator.
const (
	groupKey int8 = iota
	transactionKey
)

// createInternalTopic lets Kafka create the topic for a kind of key, and waits until all brokers know it.
func (c *cluster) createInternalTopic(keyType int8) {
	c.t.Helper()
	c.awaitOnAllBrokers("a coordinator", func(ctx context.Context, b *broker) error {
		request := &kmsg.FindCoordinatorRequest{CoordinatorType: keyType, CoordinatorKey: "billing", CoordinatorKeys: []string{"billing"}}
		response, err := request.RequestWith(ctx, b.direct)
		if err != nil {
			return err
		}
		for _, coordinator := range response.Coordinators {
			err = errors.Join(err, kerr.ErrorForCode(coordinator.ErrorCode))
		}
		return err
	})
}

// setDefaultConfig sets a dynamic config for all brokers, and waits until each runs with it.
func (c *cluster) setDefaultConfig(name, value string) {
	c.t.Helper()
	c.must("set "+name, configError(c.admin.AlterBrokerConfigs(c.t.Context(), []kadm.AlterConfig{{Name: name, Value: &value}})))
	c.awaitOnAllBrokers("the new "+name, func(ctx context.Context, b *broker) error {
		described, err := c.admin.DescribeBrokerConfigs(ctx, b.id)
		if err == nil && !slices.ContainsFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key == name && c.MaybeValue() == value }) {
			return errors.New("it has another value")
		}
		return err
	})
}

func TestBrokenByARestartedBroker(t *testing.T) {
	c := startKRaft(t, 1)
	c.run("the watch creates no internal topic", func(t *testing.T) {
		c.expectCleanPasses()
		for _, name := range []string{offsetsTopic, transactionsTopic} {
			if _, err := c.broker(1).topic(t.Context(), name); !errors.Is(err, kerr.UnknownTopicOrPartition) {
				t.Errorf("asking for %s gives %v", name, err)
			}
		}
	})
	c.createInternalTopic(groupKey)
	c.createInternalTopic(transactionKey)
	c.run("brokers may spell configs differently, and differ in static ones", func(t *testing.T) {
		c.createTopic("spelled", 1, map[string]*string{
			"cleanup.policy": new("compact, delete"), "min.cleanable.dirty.ratio": new("0.50"), "preallocate": new("FALSE"), "retention.ms": new("0100000000"),
		})
		own := []kadm.AlterConfig{{Name: "log.cleanup.policy", Value: new("delete , compact")}, {Name: "leader.replication.throttled.rate", Value: new("99999999")}}
		c.must("set configs", configError(c.admin.AlterBrokerConfigs(t.Context(), own, 1)))
		c.broker(3).overrides["log.retention.hours"] = "100"
		c.restartBroker(3)
		c.bothWays(func(flags ...string) {
			watchOnce(t, pass, flags...).expectText(t, "topic configs, broker configs, ACLs, quotas, coordinators", "group coordinators, transaction coordinators")
		})
	})
	c.run("KAFKA-14418 and KAFKA-20890", func(t *testing.T) {
		grown, err := c.admin.UpdatePartitions(t.Context(), 7, offsetsTopic)
		c.must("add partitions", errors.Join(err, grown.Error()))
		c.setDefaultConfig("num.replica.fetchers", "2")
		c.setDefaultConfig("num.replica.fetchers", "4")
		c.expectCleanPasses()
		c.restartBroker(2)
		c.bothWays(func(flags ...string) {
			r := watchOnce(t, fail, append(flags, shortDelay)...)
			r.expectDifference(t, difference{"broker-config", "", "divergent", []string{"broker 2"}})
			r.expectDifference(t, difference{"coordinator", offsetsTopic, "divergent", []string{"broker 1", "broker 3"}})
			r.expectCauses(t, "broker 2 runs with 1 as the config num.replica.fetchers", "split brain")
			r.expectText(t, "KAFKA-14418", "KAFKA-20890")
			r.expectNoSafeRemedy(t)
		})
		for _, b := range c.brokers {
			b.overrides["num.replica.fetchers"] = "4"
			c.restartBroker(b.id)
		}
		c.expectCleanPasses()
	})
	c.run("two coordinators of a transaction", func(t *testing.T) {
		grown, err := c.admin.UpdatePartitions(t.Context(), 61, transactionsTopic)
		c.must("add partitions", errors.Join(err, grown.Error()))
		c.restartBroker(3)
		c.bothWays(func(flags ...string) {
			r := watchOnce(t, fail, append(flags, shortDelay)...)
			r.expectDifference(t, difference{"coordinator", transactionsTopic, "divergent", []string{"broker 1", "broker 2"}})
			r.expectCauses(t, "transaction")
			r.expectNoSafeRemedy(t)
		})
		c.restartBroker(1)
		c.restartBroker(2)
		c.expectCleanPasses()
	})
	c.run("a quota that leaves no room is named", func(t *testing.T) {
		allClients := kadm.ClientQuotaEntity{{Type: "client-id"}}
		c.setQuota(allClients, consumerByteRate, 1)
		c.awaitQuotasOnAllBrokers(2)
		watchOnce(t, undecided, c.viaBroker1()...).expectText(t, "a quota throttles this client")
		c.setQuota(allClients, consumerByteRate, 1<<20)
		c.expectCleanPasses()
	})
}

func (c *cluster) awaitQuotasOnAllBrokers(count int) {
	c.t.Helper()
	c.awaitOnAllBrokers("the quotas", func(ctx context.Context, b *broker) error {
		response, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(ctx, b.direct)
		if err == nil && len(response.Entries) != count {
			return fmt.Errorf("it has %d", len(response.Entries))
		}
		return err
	})
}

// A broker that replays the creation and the deletion of a topic in one batch keeps the topic's configs, and the next
// topic of that name inherits them. This is issue 3556 of AutoMQ, a fork of Kafka.
func TestBrokenByAnInheritedTopicConfig(t *testing.T) {
	c := startKRaft(t, 1)
	const name = "retention.ms"
	create := func(configs map[string]*string) {
		c.await("the creation", func(ctx context.Context) error {
			_, err := c.admin.CreateTopic(ctx, 1, 1, configs, "reused")
			return err
		})
	}
	c.whileStopped(2, func(*broker) {
		create(map[string]*string{name: new("60000")})
		_, err := c.admin.DeleteTopic(t.Context(), "reused")
		c.must("delete the topic", err)
		create(nil)
	})
	c.awaitFullISRs()
	c.bothWays(func(flags ...string) {
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		r.expectDifference(t, difference{"topic-config", "reused", "divergent", []string{"broker 2"}})
		r.expectNoSafeRemedy(t)
	})
	for _, change := range []kadm.AlterConfig{{Name: name, Value: new("99999999")}, {Op: kadm.DeleteConfig, Name: name}} {
		c.must("change the config", configError(c.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{change}, "reused")))
	}
	c.expectCleanPasses()
}

func TestBrokenByEditedSettingsInZooKeeper(t *testing.T) {
	c := start(t, options{})
	flags := []string{c.addrFlag(), c.zooKeeperFlag()}
	c.createInternalTopic(groupKey)
	c.setDefaultConfig("log.retention.ms", "99999999")
	watchOnce(t, pass, flags...).expectText(t, "broker configs, ACLs, coordinators", "group coordinators", "not checked: the topic configs and quotas")

	c.must("delete an ACL", c.zooKeeper.Delete("/kafka-acl/Topic/orders", anyVersion))
	c.setZnodeField("/config/brokers/<default>", "config", `{"log.retention.ms":"88888888"}`)
	r := watchOnce(t, fail, append(flags, shortDelay)...)
	r.expectDifference(t, difference{"acl", "", "divergent", allBrokers})
	r.expectDifference(t, difference{"broker-config", "", "divergent", allBrokers})
	r.expectNoSafeRemedy(t)
	expectCleanPass(t, c.viaBroker1()...) // no broker has read the edited znodes
	c.restartBroker(1)
	watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectText(t, "Allow User:alice Read")
	c.restartBroker(2)
	c.restartBroker(3)
	expectCleanPass(t, flags...)

	c.run("a quota does not hide another topic id", func(t *testing.T) {
		const partitions = 300
		var assignment []string
		for n := range partitions {
			assignment = append(assignment, fmt.Sprintf(`"%d":[1]`, n))
		}
		c.createZnode("/brokers/topics/wide", `{"version":2,"partitions":{`+strings.Join(assignment, ",")+`}}`)
		c.awaitLeaderOnAllBrokers("wide", partitions-1, 1)
		c.awaitLogLine(c.broker(1).node, fmt.Sprintf("Leader wide-%d ", partitions-1))
		expectCleanPass(t, flags...)
		c.removeTopicID("wide")
		c.must("delete /controller", c.zooKeeper.Delete("/controller", anyVersion))
		c.awaitLogLine(c.broker(1).node, "does not match the topic ID")
		c.setQuota(kadm.ClientQuotaEntity{{Type: "client-id"}}, consumerByteRate, 1024)
		c.awaitLogLine(c.broker(1).node, "Processing override for entityPath: clients/<default>")
		watchOnce(t, fail, append(flags, shortDelay)...).expectDifference(t, difference{"replica-topic-id", "wide", "divergent", []string{"broker 1"}})
	})
}

// An unreadable record keeps the next leader from loading a partition. KAFKA-19862 leaves a broker in the same state.
func TestBrokenByACoordinatorThatFailedToLoad(t *testing.T) {
	c := startKRaft(t, 1)
	c.createInternalTopic(groupKey)
	c.createInternalTopic(transactionKey)
	c.run("coordinators move in a rolling restart", func(t *testing.T) {
		stopWatch := startWatch(t, c.viaBroker1()...)
		for _, b := range c.brokers {
			c.restartBroker(b.id)
		}
		watchOnce(t, pass, c.viaBroker1()...).expectText(t, "group coordinators, transaction coordinators")
		expectNoAlarm(t, stopWatch())
	})
	// Only a client of this name may write to an internal topic.
	client, err := kgo.NewClient(kgo.SeedBrokers(c.broker(1).address), kgo.ClientID("__admin_client"), kgo.DisableIdempotentWrite())
	c.must("create a producer", err)
	defer client.Close()
	unreadable := &kgo.Record{Topic: offsetsTopic, Key: []byte{0, 1, 0, 9}, Value: []byte{0, 3}}
	c.must("write the record", client.ProduceSync(t.Context(), unreadable).FirstErr())
	failed := c.broker(c.moveLeader(offsetsTopic, 0).newLeader)
	c.awaitLogLine(failed.node, "Failed to load")
	c.bothWays(func(flags ...string) {
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		r.expectCauses(t, fmt.Sprintf("broker %d leads __consumer_offsets-0, but refuses to coordinate its groups", failed.id))
		r.expectNoSafeRemedy(t)
	})
}

// The static limit is lowered after a dynamic config was set.
func TestAConfigThatIsCappedByDesignPasses(t *testing.T) {
	c := startKRaft(t, 1)
	c.setDefaultConfig("group.consumer.assignment.interval.ms", "10000")
	c.broker(2).overrides["group.consumer.max.assignment.interval.ms"] = "5000"
	c.restartBroker(2)
	c.bothWays(func(flags ...string) {
		r := watchOnce(t, pass, flags...)
		r.expectReservations(t, "capped-config")
		r.expectText(t, "broker 2 caps the stored config group.consumer.assignment.interval.ms from 10000 to 5000")
	})
}

// Kafka 3.9 stores two configs that Kafka 4 no longer accepts.
func startWithIgnoredConfigs(t *testing.T) remedyCase {
	c := newKRaft(t, 1)
	upgraded := c.installation
	old, err := kafka.Find(t.Context(), kafka.ZooKeeper, "", "") // this version has both modes
	c.must("find Kafka 3.9", err)
	c.installation = old
	c.startVoters()
	c.startAllBrokers()
	c.createInitialMetadata()
	c.fill(1, 2, 3)
	c.setDefaultConfig("log.segment.bytes", "500000")
	listeners := kadm.AlterConfig{Name: "advertised.listeners", Value: new(c.broker(2).overrides["advertised.listeners"])}
	c.must("set the listeners", configError(c.admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{listeners}, 2)))
	c.expectCleanPasses()

	c.installation = upgraded
	c.restartController(c.controllers[0].id)
	c.restartBroker(3)
	flags := c.viaBroker1(c.firstControllerFlag())
	r := watchOnce(t, fail, append(flags, shortDelay)...)
	r.expectCauses(t, "broker 3 ignores the stored value of the config log.segment.bytes")
	r.expectNoSafeRemedy(t)
	watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectText(t, "ignores a stored value")
	c.restartBroker(2)
	c.restartBroker(1)
	expectCleanPass(t, c.viaBroker1()...) // no broker shows what it ignores
	return remedyCase{c, flags, fail}
}
