package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

const (
	// churnPause leaves CPU for restarts, and lets the ISRs be full now and then.
	churnPause = 250 * time.Millisecond
	// churnTimeout is short, so that a request to a broker that is down does not stall the churn.
	churnTimeout       = 5 * time.Second
	churnTopicCount    = 4
	maxChurnPartitions = 4
)

// errNothingToDo says that an operation found nothing to change, such as no topic to delete.
var errNothingToDo = errors.New("nothing to do")

// churnCounts says how often each kind of operation succeeded. It has an entry for every kind, even
// for one that never succeeded.
type churnCounts map[string]int

// churn does an operator's work until ctx ends. It changes only its own topics, named churn-N, except
// that its preferred elections cover all topics.
//
// It may run in another goroutine, beside restarts and the steps of the migration. It never fails the
// test: errors are expected then, and only successes are counted.
func (c *cluster) churn(ctx context.Context) churnCounts {
	operator := &churner{cluster: c}
	operations := []struct {
		kind string
		run  func(context.Context) error
	}{
		// Topics are created more often than deleted, so that the other operations find some.
		{"create topic", operator.createTopic},
		{"grow topic", operator.growTopic},
		{"reassign", operator.reassign},
		{"elect preferred leaders", operator.electPreferredLeaders},
		{"topic config", operator.changeTopicConfig},
		{"broker config", operator.changeBrokerConfig},
		{"default broker config", operator.changeDefaultBrokerConfig},
		{"create topic", operator.createTopic},
		{"create ACL", operator.createACL},
		{"delete ACL", operator.deleteACL},
		{"quota", operator.changeQuota},
		{"delete topic", operator.deleteTopic},
	}
	counts := churnCounts{}
	for _, operation := range operations {
		counts[operation.kind] = 0
	}
	for i := 0; ctx.Err() == nil; i++ {
		operation := operations[i%len(operations)]
		attemptCtx, cancel := context.WithTimeout(ctx, churnTimeout)
		err := operation.run(attemptCtx)
		cancel()
		if err == nil {
			counts[operation.kind]++
		}
		select {
		case <-ctx.Done():
		case <-time.After(churnPause):
		}
	}
	return counts
}

// startChurn runs churn in the background. The returned function stops it and returns its counts.
func (c *cluster) startChurn() (stop func() churnCounts) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var counts churnCounts
	done := make(chan struct{})
	go func() {
		defer close(done)
		counts = c.churn(ctx)
	}()
	stop = func() churnCounts {
		cancel()
		<-done
		return counts
	}
	c.t.Cleanup(func() { stop() })
	return stop
}

// churner has the operations of churn. Each makes one attempt.
type churner struct {
	cluster *cluster
	// quotaChanges counts the calls of changeQuota, which takes the entities in turn.
	quotaChanges int
}

func pickOne[T any](choices ...T) T { return choices[rand.IntN(len(choices))] }

func randomBrokerID() int32 { return 1 + rand.Int32N(brokerCount) }

// churnTopicNames returns few names, so that deleted topics are soon created again with a new id.
func churnTopicNames() []string {
	var names []string
	for i := range churnTopicCount {
		names = append(names, fmt.Sprintf("churn-%d", i))
	}
	return names
}

// existingTopic picks one of the churn's topics.
func (ch *churner) existingTopic(ctx context.Context) (kadm.TopicDetail, error) {
	topics, err := ch.cluster.admin.ListTopics(ctx)
	if err != nil {
		return kadm.TopicDetail{}, err
	}
	var candidates []kadm.TopicDetail
	for _, name := range churnTopicNames() {
		if topic := topics[name]; len(topic.Partitions) > 0 {
			candidates = append(candidates, topic)
		}
	}
	if len(candidates) == 0 {
		return kadm.TopicDetail{}, errNothingToDo
	}
	return pickOne(candidates...), nil
}

func (ch *churner) createTopic(ctx context.Context) error {
	// Two replicas leave a broker to which a reassignment can move one.
	const replicas = 2
	// These replace any config that a broker has kept from an earlier topic: see TestBrokenByAnInheritedTopicConfig.
	configs := map[string]*string{"retention.ms": new("3600000"), "max.message.bytes": new("10000000")}
	_, err := ch.cluster.admin.CreateTopic(ctx, 1+rand.Int32N(2), replicas, configs, pickOne(churnTopicNames()...))
	return err
}

func (ch *churner) growTopic(ctx context.Context) error {
	topic, err := ch.existingTopic(ctx)
	if err != nil {
		return err
	}
	if len(topic.Partitions) >= maxChurnPartitions {
		return errNothingToDo
	}
	results, err := ch.cluster.admin.UpdatePartitions(ctx, len(topic.Partitions)+1, topic.Topic)
	if err != nil {
		return err
	}
	return results.Error()
}

func (ch *churner) deleteTopic(ctx context.Context) error {
	topic, err := ch.existingTopic(ctx)
	if err != nil {
		return err
	}
	results, err := ch.cluster.admin.DeleteTopics(ctx, topic.Topic)
	if err != nil {
		return err
	}
	return results.Error()
}

// reassign replaces one replica of a partition with the broker that has none. The new replica comes
// first, which gives the next preferred election something to do.
func (ch *churner) reassign(ctx context.Context) error {
	topic, err := ch.existingTopic(ctx)
	if err != nil {
		return err
	}
	partition := pickOne(topic.Partitions.Sorted()...)
	if len(partition.Replicas) == 0 {
		return errNothingToDo
	}
	for id := int32(1); id <= brokerCount; id++ {
		if !slices.Contains(partition.Replicas, id) {
			replicas := []int32{id, pickOne(partition.Replicas...)}
			return ch.cluster.tryReassign(ctx, topic.Topic, partition.Partition, replicas)
		}
	}
	return errNothingToDo // the partition is in the middle of a reassignment
}

// electPreferredLeaders succeeds only if at least one leader has changed.
func (ch *churner) electPreferredLeaders(ctx context.Context) error {
	topics, err := ch.cluster.admin.ListTopics(ctx)
	if err != nil {
		return err
	}
	results, err := ch.cluster.admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, topics.TopicsSet())
	if err != nil {
		return err
	}
	for _, partitions := range results {
		for _, result := range partitions {
			if result.Err == nil {
				return nil
			}
		}
	}
	return kerr.ElectionNotNeeded
}

// randomConfigChange usually sets one of some numeric configs to a harmless value, and sometimes deletes it.
func randomConfigChange(names ...string) []kadm.AlterConfig {
	name := pickOne(names...)
	if rand.IntN(3) == 0 {
		return []kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: name}}
	}
	value := fmt.Sprint(10_000_000 + rand.IntN(1_000_000))
	return []kadm.AlterConfig{{Op: kadm.SetConfig, Name: name, Value: &value}}
}

func (ch *churner) changeTopicConfig(ctx context.Context) error {
	topic, err := ch.existingTopic(ctx)
	if err != nil {
		return err
	}
	change := randomConfigChange("retention.ms", "max.message.bytes")
	return configError(ch.cluster.admin.AlterTopicConfigs(ctx, change, topic.Topic))
}

func (ch *churner) changeBrokerConfig(ctx context.Context) error {
	change := randomConfigChange("log.retention.bytes", "log.retention.ms")
	return configError(ch.cluster.admin.AlterBrokerConfigs(ctx, change, randomBrokerID()))
}

func (ch *churner) changeDefaultBrokerConfig(ctx context.Context) error {
	change := randomConfigChange("log.retention.bytes", "log.retention.ms")
	return configError(ch.cluster.admin.AlterBrokerConfigs(ctx, change))
}

// randomACL picks from few ACLs, so that a deletion often finds the one that it names. Some share a
// resource, and thereby a znode.
func randomACL() *kadm.ACLBuilder {
	const distinguishedName = "CN=erin,O=Example Org"
	return pickOne(
		allow("dave", kadm.OpRead).Topics("churn-0"),
		allow(distinguishedName, kadm.OpWrite).Topics("churn-0"),
		allow("dave", kadm.OpRead).Topics("churn-").ResourcePatternType(kadm.ACLPatternPrefixed),
		allow(distinguishedName, kadm.OpRead).Groups("team-").ResourcePatternType(kadm.ACLPatternPrefixed),
		kadm.NewACLs().Deny("User:dave").DenyHosts("192.0.2.1").Operations(kadm.OpAll).Groups("*").ResourcePatternType(kadm.ACLPatternLiteral),
	)
}

func (ch *churner) createACL(ctx context.Context) error {
	return ch.cluster.tryCreateACLs(ctx, randomACL())
}

func (ch *churner) deleteACL(ctx context.Context) error {
	results, err := ch.cluster.admin.DeleteACLs(ctx, randomACL())
	if err != nil {
		return err
	}
	for _, result := range results {
		if result.Err != nil {
			return result.Err
		}
		if len(result.Deleted) > 0 {
			return nil
		}
	}
	return errNothingToDo
}

// churnQuotaEntities returns an entity of every shape that ZooKeeper stores under a different kind of path.
func churnQuotaEntities() []kadm.ClientQuotaEntity {
	defaultUser := kadm.ClientQuotaEntity{{Type: "user"}}
	defaultClientID := kadm.ClientQuotaEntity{{Type: "client-id"}}
	escapedUser := userEntity("CN=erin,O=Example Org")
	escapedClientID := clientIDEntity("app/1 *50%+é")
	return []kadm.ClientQuotaEntity{
		userEntity("dave"),
		escapedClientID,
		defaultUser,
		slices.Concat(escapedUser, escapedClientID),
		defaultClientID,
		escapedUser,
		slices.Concat(userEntity("dave"), defaultClientID),
		clientIDEntity("reports"),
		slices.Concat(defaultUser, defaultClientID),
		slices.Concat(userEntity("frank"), clientIDEntity("reports")),
	}
}

// changeQuota sets one quota of an entity, and sets or removes a second. So it never removes an entity's
// last quota, which would trigger the bug of removeOnlyQuota.
func (ch *churner) changeQuota(ctx context.Context) error {
	entities := churnQuotaEntities()
	entity := entities[ch.quotaChanges%len(entities)]
	ch.quotaChanges++
	// The rate is too high to throttle anyone.
	rate := float64(100_000_000 + rand.IntN(1_000_000))
	kept := kadm.AlterClientQuotaOp{Key: producerByteRate, Value: rate}
	optional := kadm.AlterClientQuotaOp{Key: consumerByteRate, Value: rate, Remove: rand.IntN(2) == 0}
	return ch.cluster.tryAlterQuotas(ctx, entity, kept, optional)
}
