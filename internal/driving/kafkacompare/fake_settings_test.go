package kafkacompare

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// fakeSettings is what a fakeBroker knows besides topics.
type fakeSettings struct {
	// defaults has the dynamic configs for all brokers, and runsWith the values that this broker uses in their place.
	defaults, runsWith map[string]string
	// topicConfigs are those of every topic, readers may read orders, and quota is that of the client-id batch.
	topicConfigs, unsetTopicConfigs map[string]string
	readers                         []string
	quota                           float64
	// offsetsPartitions is the number of partitions that the offsets topic had when the broker started.
	offsetsPartitions     int
	mayNotDescribeConfigs bool
	isConfluent           bool
	// static has further configs from the broker's own file.
	static map[string]string
	// coordinatorError is its answer about every group and transactional id, if it is not 0.
	coordinatorError int16
}

func (b *fakeBroker) answerAboutSettings(request kmsg.Request) (kmsg.Response, error) {
	switch asked := request.(type) {
	case *kmsg.DescribeConfigsRequest:
		response := kmsg.NewPtrDescribeConfigsResponse()
		for _, resource := range asked.Resources {
			response.Resources = append(response.Resources, b.describeConfigs(resource))
		}
		return response, nil
	case *kmsg.DescribeACLsRequest:
		orders := kmsg.DescribeACLsResponseResource{ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "orders"}
		for _, name := range b.readers {
			orders.ACLs = append(orders.ACLs, kmsg.DescribeACLsResponseResourceACL{
				Principal: "User:" + name, Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
			})
		}
		return &kmsg.DescribeACLsResponse{Resources: []kmsg.DescribeACLsResponseResource{orders}}, nil
	case *kmsg.DescribeClientQuotasRequest:
		batch := kmsg.DescribeClientQuotasResponseEntry{Entity: []kmsg.DescribeClientQuotasResponseEntryEntity{{Type: "client-id", Name: new("batch")}}}
		if b.quota > 0 {
			batch.Values = []kmsg.DescribeClientQuotasResponseEntryValue{{Key: "producer_byte_rate", Value: b.quota}}
		}
		return &kmsg.DescribeClientQuotasResponse{Entries: []kmsg.DescribeClientQuotasResponseEntry{batch}}, nil
	case *kmsg.DescribeGroupsRequest:
		response := kmsg.NewPtrDescribeGroupsResponse()
		for _, name := range asked.Groups {
			response.Groups = append(response.Groups, kmsg.DescribeGroupsResponseGroup{Group: name, ErrorCode: b.describeKey(0, name, kerr.GroupIDNotFound)})
		}
		return response, nil
	case *kmsg.DescribeTransactionsRequest:
		response := kmsg.NewPtrDescribeTransactionsResponse()
		for _, id := range asked.TransactionalIDs {
			state := kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id, ErrorCode: b.describeKey(1, id, kerr.TransactionalIDNotFound)}
			response.TransactionStates = append(response.TransactionStates, state)
		}
		return response, nil
	case *kmsg.FindCoordinatorRequest:
		response := kmsg.NewPtrFindCoordinatorResponse()
		for _, key := range asked.CoordinatorKeys {
			leader := b.coordinatorOf(asked.CoordinatorType, key)
			response.Coordinators = append(response.Coordinators, kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: leader})
		}
		return response, nil
	}
	return nil, errors.New("unexpected request")
}

// coordinatorOf panics where Kafka would create the topic.
func (b *fakeBroker) coordinatorOf(keyType int8, key string) int32 {
	topic := b.topicsByName()[kafkameta.CoordinatorKinds()[keyType].Topic]
	return topic.Partitions[partitionOfKey(key, b.offsetsPartitions)].Leader
}

func (b *fakeBroker) describeKey(keyType int8, key string, notFound *kerr.Error) int16 {
	if b.coordinatorOf(keyType, key) != b.id {
		return kerr.NotCoordinator.Code
	}
	return cmp.Or(b.coordinatorError, notFound.Code)
}

func (b *fakeBroker) describeConfigs(asked kmsg.DescribeConfigsRequestResource) kmsg.DescribeConfigsResponseResource {
	answer := kmsg.DescribeConfigsResponseResource{ResourceType: asked.ResourceType, ResourceName: asked.ResourceName}
	add := func(told, used map[string]string, source kmsg.ConfigSource) {
		for _, name := range slices.Sorted(maps.Keys(told)) {
			value, isReplaced := used[name]
			if !isReplaced {
				value = told[name]
			}
			synonyms := []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{{Name: name, Value: new(told[name]), Source: source}}
			if asked.ResourceType == kmsg.ConfigResourceTypeTopic { // they are not asked for
				synonyms = nil
			}
			answer.Configs = append(answer.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value, Source: source, ConfigSynonyms: synonyms})
		}
	}
	switch {
	case b.mayNotDescribeConfigs:
		answer.ErrorCode = kerr.ClusterAuthorizationFailed.Code
	case asked.ResourceType == kmsg.ConfigResourceTypeTopic:
		add(map[string]string{"retention.ms": "1"}, nil, kmsg.ConfigSourceDefaultConfig)
		add(b.unsetTopicConfigs, nil, kmsg.ConfigSourceDefaultConfig)
		add(b.topicConfigs, nil, kmsg.ConfigSourceDynamicTopicConfig)
	case asked.ResourceName == "":
		add(b.defaults, nil, kmsg.ConfigSourceDynamicDefaultBrokerConfig)
	case asked.ResourceName == strconv.Itoa(int(b.id)):
		add(map[string]string{"broker.id": asked.ResourceName}, nil, kmsg.ConfigSourceStaticBrokerConfig)
		add(b.static, nil, kmsg.ConfigSourceStaticBrokerConfig)
		add(b.defaults, b.runsWith, kmsg.ConfigSourceDynamicDefaultBrokerConfig)
		if b.isConfluent {
			add(map[string]string{"confluent.log.placement.constraints": ""}, nil, kmsg.ConfigSourceDefaultConfig)
		}
	default:
		answer.ErrorCode = kerr.InvalidRequest.Code
	}
	return answer
}

// addOffsetsTopic gives the brokers an offsets topic of two partitions. Each broker leads one.
func (c *fakeCluster) addOffsetsTopic() { c.addInternalTopic("__consumer_offsets") }

func (c *fakeCluster) addInternalTopic(name string) {
	for _, broker := range c.brokers {
		broker.followsMetadata = true
		broker.offsetsPartitions = 2
		broker.topics = append(broker.topics, kmsg.MetadataResponseTopic{Topic: &name, Partitions: []kmsg.MetadataResponseTopicPartition{
			{Partition: 0, Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}, {Partition: 1, Leader: 2, Replicas: []int32{2}, ISR: []int32{2}},
		}})
	}
}
