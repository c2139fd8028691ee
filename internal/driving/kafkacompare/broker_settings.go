package kafkacompare

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file asks a broker for the configs, ACLs and quotas that it knows. Kafka never sends the value of a password.

const (
	// Version 1 of DescribeConfigs says where a value comes from, and version 1 of DescribeAcls has prefixes.
	minConfigsVersion, maxConfigsVersion = 1, 4
	minACLsVersion, maxACLsVersion       = 1, 3
	maxQuotasVersion                     = 1

	maxTopicsPerRequest = 200
	// bytesPerConfig is about what a config takes in a response, which has all configs of a topic, also those that are not set.
	bytesPerConfig = 48
)

// brokerTraits is what a broker's configs say about other checks. Its zero value is for a broker that has not told.
type brokerTraits struct {
	// hasOwnAuthorizer means that its authorizer is not among builtInAuthorizers.
	hasOwnAuthorizer bool
	// lacksObservers means that its product has no replicas that stay outside the ISR by design.
	lacksObservers bool
	listeners      listeners
	// cappedConfigs names each dynamic config that it caps by design, with the stored value and the limit.
	cappedConfigs []string
	config        *nodeConfig
}

// Kafka's own authorizers. Another one may keep its ACLs anywhere.
var builtInAuthorizers = []string{
	"", "kafka.security.auth.SimpleAclAuthorizer", "kafka.security.authorizer.AclAuthorizer", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
}

// Such a broker has caches of topic configs and quotas too, but no request shows them.
var answersFromZooKeeper = reasonForNote("only brokers with KRaft answer from their own caches")

func (r *brokerReader) readSettings(ctx context.Context, broker *brokerSession, within passScope) {
	readers := map[kafkameta.Field]func(context.Context) error{
		kafkameta.FieldBrokerConfig: broker.readBrokerConfigs,
		kafkameta.FieldACL:          broker.readACLs,
		kafkameta.FieldQuota:        broker.readQuotas,
		kafkameta.FieldTopicConfig:  func(ctx context.Context) error { return broker.readTopicConfigs(ctx, r.options.selects) },
	}
	for _, field := range kafkameta.SettingFields() {
		isReadFromZooKeeper := !broker.usesKRaft() && (field == kafkameta.FieldTopicConfig || field == kafkameta.FieldQuota)
		switch {
		case !within.hasField(field), broker.wasDenied(field, ""):
		case isReadFromZooKeeper:
			broker.held.Reasons[kafkameta.Subject{Field: field}] = answersFromZooKeeper
		case field == kafkameta.FieldACL && broker.traits.hasOwnAuthorizer:
			broker.held.Reasons[kafkameta.Subject{Field: field}] = reasonForNote("the authorizer is not one of Kafka's")
		default:
			known := len(broker.held.Settings)
			err := readers[field](ctx)
			// An empty list of these is a valid answer, and would clear every rule that only this broker has. So it is confirmed.
			if err == nil && len(broker.held.Settings) == known && (field == kafkameta.FieldACL || field == kafkameta.FieldQuota) {
				_ = readers[field](ctx) // the first answer stands if this fails
			}
			broker.explain(field, "", err)
		}
	}
	for _, kind := range kafkameta.CoordinatorKinds() {
		// A broker that lacks the topic would create it.
		if within.hasField(kafkameta.FieldCoordinator) && broker.held.Topics[kind.Topic] != nil && !broker.wasDenied(kafkameta.FieldCoordinator, kind.Topic) {
			broker.explain(kafkameta.FieldCoordinator, kind.Topic, broker.readCoordinators(ctx, kind))
		}
	}
}

// describedConfigs is the answer about one resource.
type describedConfigs struct {
	configs []kmsg.DescribeConfigsResponseResourceConfig
	err     error
}

// describeConfigs returns the answers about some resources of one type, by their names.
func describeConfigs(
	ctx context.Context, broker kmsg.Requestor, supported *kmsg.ApiVersionsResponse, resources []kmsg.DescribeConfigsRequestResource,
) (map[string]describedConfigs, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Version = min(NewestVersion(supported, kmsg.DescribeConfigs), maxConfigsVersion)
	if request.Version < minConfigsVersion {
		return nil, errUnsupported
	}
	request.Resources = resources
	request.IncludeSynonyms = len(resources) > 0 && resources[0].ResourceType == kmsg.ConfigResourceTypeBroker
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	results := map[string]describedConfigs{}
	for _, resource := range response.Resources {
		results[resource.ResourceName] = describedConfigs{resource.Configs, kerr.ErrorForCode(resource.ErrorCode)}
	}
	return results, nil
}

func configValue(item kafkameta.Item, value *string) string {
	if value == nil {
		return kafkameta.HiddenValue
	}
	return kafkameta.ConfigValue(item, *value)
}

// readBrokerConfigs reads the dynamic configs for all brokers, and those for this one. Static configs may differ between
// brokers, and are left out.
func (b *brokerSession) readBrokerConfigs(ctx context.Context) error {
	id := strconv.Itoa(int(b.id))
	results, err := describeConfigs(ctx, b, b.supported, []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker}, {ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: id},
	})
	defaults, hasDefaults := results[""]
	if err := cmp.Or(err, defaults.err, results[id].err); err != nil {
		return err
	}
	if !hasDefaults || len(results[id].configs) == 0 {
		return errLeftOut
	}
	for _, config := range defaults.configs {
		if config.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig {
			item := kafkameta.BrokerConfig("", config.Name)
			b.held.Settings[item] = configValue(item, config.Value)
		}
	}
	*b.traits = brokerTraits{lacksObservers: true, listeners: parseListeners(results[id].configs), config: newNodeConfig(results[id].configs)}
	for _, config := range results[id].configs {
		b.addOwnConfig(&config, results[id].configs)
		switch config.Name {
		case "authorizer.class.name":
			b.traits.hasOwnAuthorizer = config.Value != nil && !slices.Contains(builtInAuthorizers, *config.Value)
		case "confluent.log.placement.constraints":
			b.traits.lacksObservers = false
		}
	}
	b.held.Described[kafkameta.Subject{Field: kafkameta.FieldBrokerConfig}] = true
	return nil
}

// addOwnConfig takes one config of this broker. Its value is the one that the broker runs with, and its first synonym is the
// one that the broker was told to use. They differ if the broker has refused a change (KAFKA-20890), or caps the value.
func (b *brokerSession) addOwnConfig(config *kmsg.DescribeConfigsResponseResourceConfig, all []kmsg.DescribeConfigsResponseResourceConfig) {
	if len(config.ConfigSynonyms) == 0 || config.ConfigSynonyms[0].Name != config.Name {
		return
	}
	told := config.ConfigSynonyms[0]
	item := kafkameta.BrokerConfig("", config.Name)
	switch told.Source {
	case kmsg.ConfigSourceDynamicBrokerConfig:
		item = kafkameta.BrokerConfig(strconv.Itoa(int(b.id)), config.Name)
		b.held.Settings[item] = configValue(item, told.Value)
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
	default:
		return
	}
	// A config provider replaces a value such as ${file:…} before the broker uses it.
	isComparable := told.Value != nil && config.Value != nil && !strings.Contains(*told.Value, "${")
	if !isComparable || kafkameta.NormalizeConfig(*told.Value) == kafkameta.NormalizeConfig(*config.Value) {
		return
	}
	if limit := findCap(config, *told.Value, all); limit != "" {
		b.traits.cappedConfigs = append(b.traits.cappedConfigs, fmt.Sprintf("%s from %s to %s, its %s", config.Name, *told.Value, *config.Value, limit))
		return
	}
	b.held.Unapplied[item] = configValue(item, told.Value)
	b.held.Settings[item] = configValue(item, config.Value)
}

// groupConfig matches a config of a kind of group, such as group.consumer.assignment.interval.ms.
var groupConfig = regexp.MustCompile(`^(group\.\w+\.)(.+)$`)

// findCap returns the name of the limit that a broker uses in place of a stored value beyond it, or "". From Kafka 4.3, a broker
// keeps some configs of groups between a static minimum and maximum (GroupCoordinatorConfig.clampDynamicConfigs).
func findCap(config *kmsg.DescribeConfigsResponseResourceConfig, stored string, all []kmsg.DescribeConfigsResponseResourceConfig) string {
	parts := groupConfig.FindStringSubmatch(config.Name)
	storedNumber, storedErr := strconv.Atoi(strings.TrimSpace(stored))
	usedNumber, usedErr := strconv.Atoi(*config.Value)
	if parts == nil || storedErr != nil || usedErr != nil {
		return ""
	}
	limit := parts[1] + "max." + parts[2]
	if storedNumber < usedNumber {
		limit = parts[1] + "min." + parts[2]
	}
	if valueOfConfig(all, limit) != *config.Value {
		return ""
	}
	return limit
}

// valueOfConfig returns "" for a config that is missing or hidden.
func valueOfConfig(configs []kmsg.DescribeConfigsResponseResourceConfig, name string) string {
	for i := range configs {
		if configs[i].Name == name && configs[i].Value != nil {
			return *configs[i].Value
		}
	}
	return ""
}

func (b *brokerSession) readTopicConfigs(ctx context.Context, isSelected func(topic string) bool) error {
	var resources []kmsg.DescribeConfigsRequestResource
	for _, name := range slices.Sorted(maps.Keys(b.held.Topics)) {
		if b.held.Topics[name] != nil && isSelected(name) && !b.wasDenied(kafkameta.FieldTopicConfig, name) {
			resources = append(resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
		}
	}
	for batch := range slices.Chunk(resources, maxTopicsPerRequest) {
		results, err := describeConfigs(ctx, b, b.supported, batch)
		if err != nil {
			return err
		}
		count := 0
		for _, resource := range batch {
			result := results[resource.ResourceName]
			b.explain(kafkameta.FieldTopicConfig, resource.ResourceName, result.err)
			if result.err == nil && len(result.configs) > 0 {
				b.addTopicConfigs(resource.ResourceName, result.configs)
			}
			count += len(result.configs)
		}
		err = pauseAfter(ctx, count*bytesPerConfig, maxBrokerBytesPerSecond)
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *brokerSession) addTopicConfigs(topic string, configs []kmsg.DescribeConfigsResponseResourceConfig) {
	for i := range configs {
		config := &configs[i]
		b.held.TopicConfigKeys[config.Name] = true
		if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
			item := kafkameta.TopicConfig(topic, config.Name)
			b.held.Settings[item] = configValue(item, config.Value)
		}
	}
	b.held.Described[kafkameta.Subject{Field: kafkameta.FieldTopicConfig, Topic: topic}] = true
}

func (b *brokerSession) readACLs(ctx context.Context) error {
	request := kmsg.NewPtrDescribeACLsRequest()
	request.Version = min(NewestVersion(b.supported, kmsg.DescribeACLs), maxACLsVersion)
	if request.Version < minACLsVersion {
		return errUnsupported
	}
	request.ResourceType = kmsg.ACLResourceTypeAny
	request.ResourcePatternType = kmsg.ACLResourcePatternTypeAny
	request.Operation = kmsg.ACLOperationAny
	request.PermissionType = kmsg.ACLPermissionTypeAny
	response, err := request.RequestWith(ctx, b)
	if err != nil {
		return err
	}
	if response.ErrorCode != 0 {
		return kerr.ErrorForCode(response.ErrorCode)
	}
	for _, resource := range response.Resources {
		for _, rule := range resource.ACLs {
			acl := kafkameta.ACL{
				ResourceType: wordFor(int8(resource.ResourceType), aclResourceTypes), ResourceName: resource.ResourceName,
				IsPrefixed: resource.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed, Principal: rule.Principal, Host: rule.Host,
				Operation: wordFor(int8(rule.Operation), aclOperations), Permission: wordFor(int8(rule.PermissionType), aclPermissions),
			}
			b.held.Settings[acl.Item()] = kafkameta.Exists
		}
	}
	b.held.Described[kafkameta.Subject{Field: kafkameta.FieldACL}] = true
	return nil
}

func (b *brokerSession) readQuotas(ctx context.Context) error {
	request := kmsg.NewPtrDescribeClientQuotasRequest()
	request.Version = min(NewestVersion(b.supported, kmsg.DescribeClientQuotas), maxQuotasVersion)
	if request.Version < 0 {
		return errUnsupported
	}
	response, err := request.RequestWith(ctx, b)
	if err != nil {
		return err
	}
	if response.ErrorCode != 0 {
		return kerr.ErrorForCode(response.ErrorCode)
	}
	for _, entry := range response.Entries {
		var entities []kafkameta.QuotaEntity
		for _, part := range entry.Entity {
			entity := kafkameta.QuotaEntity{Type: part.Type, IsDefault: part.Name == nil}
			if part.Name != nil {
				entity.Name = *part.Name
			}
			entities = append(entities, entity)
		}
		for _, value := range entry.Values {
			b.held.Settings[kafkameta.Quota(entities, value.Key)] = kafkameta.QuotaValue(value.Value)
		}
	}
	b.held.Described[kafkameta.Subject{Field: kafkameta.FieldQuota}] = true
	return nil
}
