package kafkacompare

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kbin"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// The log has numbers where ZooKeeper has these words.
var (
	aclResourceTypes = map[int8]string{2: "Topic", 3: "Group", 4: "Cluster", 5: "TransactionalId", 6: "DelegationToken", 7: "User"}
	aclPermissions   = map[int8]string{2: "Deny", 3: "Allow"}
	aclOperations    = map[int8]string{
		2: "All", 3: "Read", 4: "Write", 5: "Create", 6: "Delete", 7: "Alter", 8: "Describe", 9: "ClusterAction",
		10: "DescribeConfigs", 11: "AlterConfigs", 12: "IdempotentWrite", 13: "CreateTokens", 14: "DescribeTokens",
	}
)

// wordFor returns the number itself if it is newer than the last Kafka with ZooKeeper.
func wordFor(number int8, words map[int8]string) string {
	word, isKnown := words[number]
	if !isKnown {
		return strconv.Itoa(int(number))
	}
	return word
}

func (s *logState) decodeConfig(r *kbin.Reader) func() {
	const (
		topicResource  = 2
		brokerResource = 4
	)
	resourceType := r.Int8()
	resource := r.CompactString()
	key := r.CompactString()
	value := r.CompactNullableString()
	var item kafkameta.Item
	switch resourceType {
	case topicResource:
		item = kafkameta.TopicConfig(resource, key)
	case brokerResource:
		item = kafkameta.BrokerConfig(resource, key)
	default:
		return nil // ZooKeeper has no configs of other resources
	}
	if value == nil {
		return func() { s.RemoveSetting(item) }
	}
	safeValue := kafkameta.ConfigValue(item, *value)
	return func() { s.SetSetting(item, safeValue) }
}

func (s *logState) decodeQuota(r *kbin.Reader) func() {
	var entities []kafkameta.QuotaEntity
	for range r.CompactArrayLen() {
		entity := kafkameta.QuotaEntity{Type: r.CompactString()}
		name := r.CompactNullableString()
		if name == nil {
			entity.IsDefault = true
		} else {
			entity.Name = *name
		}
		readTaggedFields(r, nil)
		entities = append(entities, entity)
	}
	item := kafkameta.Quota(entities, r.CompactString())
	limit := r.Float64()
	isRemoved := r.Bool()
	if isRemoved {
		return func() { s.RemoveSetting(item) }
	}
	return func() { s.SetSetting(item, kafkameta.QuotaValue(limit)) }
}

func (s *logState) decodeACL(r *kbin.Reader) func() {
	const prefixedPattern = 4
	id := r.Uuid()
	var acl kafkameta.ACL
	acl.ResourceType = wordFor(r.Int8(), aclResourceTypes)
	acl.ResourceName = r.CompactString()
	acl.IsPrefixed = r.Int8() == prefixedPattern
	acl.Principal = r.CompactString()
	acl.Host = r.CompactString()
	acl.Operation = wordFor(r.Int8(), aclOperations)
	acl.Permission = wordFor(r.Int8(), aclPermissions)
	item := acl.Item()
	return func() {
		s.acls[id] = item
		s.aclCounts[item]++
		s.SetSetting(item, kafkameta.Exists)
	}
}

func (s *logState) removeACL(id [16]byte) {
	item, exists := s.acls[id]
	if !exists {
		return
	}
	delete(s.acls, id)
	s.aclCounts[item]--
	if s.aclCounts[item] == 0 {
		delete(s.aclCounts, item)
		s.RemoveSetting(item)
	}
}
