package kafkameta

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// ZooKeeper, the metadata log and brokers spell settings differently. All their readers use the functions of this file, so
// that equal settings get equal items and values.

// TopicConfig returns the item of a topic's config.
func TopicConfig(topic, key string) Item {
	return Item{Field: FieldTopicConfig, Topic: topic, Key: key}
}

// The owners of broker configs.
const (
	allBrokers      = "all brokers"
	oneBrokerPrefix = "broker "
)

// BrokerConfig returns the item of a broker's dynamic config. An empty broker stands for the default of all brokers.
func BrokerConfig(broker, key string) Item {
	if broker == "" {
		return Item{Field: FieldBrokerConfig, Owner: allBrokers, Key: key}
	}
	return Item{Field: FieldBrokerConfig, Owner: oneBrokerPrefix + broker, Key: key}
}

// encryptedConfigs are the configs that Kafka encrypts in ZooKeeper, and keeps in plain text in the metadata log.
// They may have the prefix of a listener (DynamicBrokerConfig.isPasswordConfig).
var encryptedConfigs = []string{
	"sasl.jaas.config", "ssl.key.password", "ssl.keystore.certificate.chain", "ssl.keystore.key", "ssl.keystore.password",
	"ssl.truststore.certificates", "ssl.truststore.password",
}

// fingerprintSeed differs in each process, so a fingerprint in a report does not help to guess a value.
var fingerprintSeed = maphash.MakeSeed()

// HiddenValue is the value of a config of which only the presence is known.
const HiddenValue = "set (hidden)"

// ConfigValue returns what a copy keeps in place of a config's value, which may be a secret. Of a password, only its
// presence is kept. A plugin may have secrets under any name in a broker's config, so every text there is replaced by a
// fingerprint, which still shows whether two copies agree.
func ConfigValue(item Item, value string) string {
	isEncrypted := slices.ContainsFunc(encryptedConfigs, func(name string) bool { return strings.HasSuffix(item.Key, name) })
	if isEncrypted {
		return HiddenValue
	}
	normal := NormalizeConfig(value)
	_, notNumber := strconv.ParseFloat(normal, 64)
	isText := notNumber != nil && normal != "true" && normal != "false"
	if secrets.IsSecretKey(item.Key) || (isText && item.Field == FieldBrokerConfig) {
		return fmt.Sprintf("hidden #%08x", uint32(maphash.String(fingerprintSeed, normal)))
	}
	if value == "" || value == Missing {
		return strconv.Quote(value)
	}
	return value
}

// NormalizeConfig returns the same text for all spellings of a value. Stores keep what the user wrote, such as "0.50" or
// "compact, delete", and brokers print what they have parsed.
func NormalizeConfig(value string) string {
	var parts []string
	for part := range strings.SplitSeq(value, ",") {
		part = strings.TrimSpace(part)
		integer, notInteger := strconv.ParseInt(part, 10, 64)
		number, notNumber := strconv.ParseFloat(part, 64)
		switch {
		case notInteger == nil:
			part = strconv.FormatInt(integer, 10)
		case notNumber == nil:
			part = strconv.FormatFloat(number, 'f', -1, 64)
		case strings.EqualFold(part, "true"), strings.EqualFold(part, "false"):
			part = strings.ToLower(part)
		}
		parts = append(parts, part)
	}
	slices.Sort(parts)
	return strings.Join(slices.Compact(parts), ",")
}

// CoordinatorKind describes the coordinators of groups, or those of transactions.
type CoordinatorKind struct {
	// Topic is the internal topic whose leaders are the coordinators.
	Topic string
	// KeyName says what they coordinate, and KeyType is its number in a FindCoordinator request.
	KeyName string
	KeyType int8
	// Field has the items that say whether they work.
	Field Field
}

// CoordinatorKinds returns both kinds.
func CoordinatorKinds() []CoordinatorKind {
	return []CoordinatorKind{
		{"__consumer_offsets", "group", 0, FieldGroupCoordinator},
		{"__transaction_state", "transactional id", 1, FieldTransactionCoordinator},
	}
}

// CoordinatorState is how the leader of a partition of such a topic answers about a key that belongs to the partition.
type CoordinatorState string

// The states.
const (
	CoordinatorWorks   CoordinatorState = "works"
	CoordinatorLoads   CoordinatorState = "loading"
	CoordinatorRefuses CoordinatorState = "refuses"
)

// Item returns the item of the coordinator of one group or transactional id.
func (k CoordinatorKind) Item(key string) Item {
	return Item{Field: FieldCoordinator, Topic: k.Topic, Owner: k.KeyName + " " + key}
}

// QuotaEntity is one part of who a quota applies to. Type is "user", "client-id" or "ip".
type QuotaEntity struct {
	Type, Name string
	IsDefault  bool
}

// Quota returns the item of a quota.
func Quota(entities []QuotaEntity, key string) Item {
	var parts []string
	for _, e := range entities {
		if e.IsDefault {
			parts = append(parts, e.Type+" <default>")
		} else {
			parts = append(parts, e.Type+" "+strconv.Quote(e.Name))
		}
	}
	slices.Sort(parts)
	return Item{Field: FieldQuota, Owner: strings.Join(parts, " and "), Key: key}
}

// QuotaValue returns the value of a quota.
func QuotaValue(limit float64) string { return strconv.FormatFloat(limit, 'f', -1, 64) }

// ACL is one rule. Its words are spelled as in ZooKeeper, such as "Topic", "Allow" and "DescribeConfigs".
type ACL struct {
	ResourceType, ResourceName             string
	IsPrefixed                             bool
	Principal, Host, Operation, Permission string
}

// Item returns the item of the rule, whose value is Exists.
func (a ACL) Item() Item {
	resource := fmt.Sprintf("%s %q", a.ResourceType, a.ResourceName)
	if a.IsPrefixed {
		resource = fmt.Sprintf("%s prefix %q", a.ResourceType, a.ResourceName)
	}
	rule := fmt.Sprintf("%s %s %s", a.Permission, a.Principal, a.Operation)
	if a.Host != "*" {
		rule += " from " + a.Host
	}
	return Item{Field: FieldACL, Owner: resource, Key: "(" + rule + ")"}
}
