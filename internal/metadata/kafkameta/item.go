package kafkameta

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// Field is the kind of an item. Its text appears in JSON, in the keys of alarms and in the labels of metrics.
type Field string

// The fields.
const (
	FieldTopic          Field = "topic"           // whether the topic exists
	FieldTopicID        Field = "topic-id"        // the id of a topic
	FieldPartitionCount Field = "partition-count" // how many partitions a topic has
	FieldLeader         Field = "leader"          // the leader of a partition, with its leader epoch
	FieldReplicas       Field = "replicas"        // the replicas that are assigned to a partition
	FieldISR            Field = "isr"             // the in-sync replicas of a partition
	FieldBroker         Field = "broker"          // whether the broker is alive, and its address
	FieldTopicConfig    Field = "topic-config"    // a setting of a topic
	FieldBrokerConfig   Field = "broker-config"   // a setting of a broker
	FieldACL            Field = "acl"             // an access rule
	FieldQuota          Field = "quota"           // a quota
	FieldCoordinator    Field = "coordinator"     // the broker that coordinates a group or a transactional id
)

// These fields compare what brokers do with what the metadata assigns to them: see Observation.ComparesReplicas.
const (
	FieldReplicaTopicID         Field = "replica-topic-id"        // whether the logs of a partition have the id of its topic
	FieldActingLeader           Field = "acting-leader"           // which brokers serve a partition as its leader
	FieldReplicaLog             Field = "replica-log"             // which brokers have a log of a partition
	FieldShortISR               Field = "short-isr"               // which replicas are in sync
	FieldGroupCoordinator       Field = "group-coordinator"       // whether the leader of a partition of __consumer_offsets serves its groups
	FieldTransactionCoordinator Field = "transaction-coordinator" // whether the leader of a partition of __transaction_state serves its transactions
)

// ReplicaFields returns the fields that compare what brokers do with their assignment. In a table they
// follow all others.
func ReplicaFields() []Field {
	return []Field{FieldReplicaTopicID, FieldActingLeader, FieldReplicaLog, FieldShortISR, FieldGroupCoordinator, FieldTransactionCoordinator}
}

// AllFields returns Fields and ReplicaFields.
func AllFields() []Field { return append(Fields(), ReplicaFields()...) }

// Fields returns the fields of the metadata itself, in the order of the rows of a table.
func Fields() []Field {
	return []Field{
		FieldTopic, FieldTopicID, FieldPartitionCount, FieldLeader, FieldReplicas, FieldISR, FieldBroker,
		FieldTopicConfig, FieldBrokerConfig, FieldACL, FieldQuota, FieldCoordinator,
	}
}

// SettingFields returns the settings that ZooKeeper and the metadata log store.
func SettingFields() []Field {
	return []Field{FieldTopicConfig, FieldBrokerConfig, FieldACL, FieldQuota}
}

// fieldNames has what a field is called in a sentence, as the name of one item and of all of them.
var fieldNames = map[Field]struct{ one, all string }{
	FieldTopic:                  {"topic", "topics"},
	FieldTopicID:                {"topic id", "topic ids"},
	FieldPartitionCount:         {"partition count", "partition counts"},
	FieldLeader:                 {"leader", "leaders"},
	FieldReplicas:               {"replicas", "replicas"},
	FieldISR:                    {"ISR", "ISRs"},
	FieldBroker:                 {"broker", "brokers"},
	FieldTopicConfig:            {"config", "topic configs"},
	FieldBrokerConfig:           {"config", "broker configs"},
	FieldACL:                    {"ACL", "ACLs"},
	FieldQuota:                  {"quota", "quotas"},
	FieldCoordinator:            {"coordinator", "coordinators"},
	FieldReplicaTopicID:         {"topic id on disk", "topic ids on disk"},
	FieldActingLeader:           {"acting leader", "acting leaders"},
	FieldReplicaLog:             {"log", "replicas on disk"},
	FieldShortISR:               {"in-sync replicas", "in-sync replicas"},
	FieldGroupCoordinator:       {"coordinator", "group coordinators"},
	FieldTransactionCoordinator: {"coordinator", "transaction coordinators"},
}

// Plural returns the name of all items of the field, such as "topic ids".
func (f Field) Plural() string { return fieldNames[f].all }

// IsSetting reports whether a copy keeps the field in its Settings.
func (f Field) IsSetting() bool { return f == FieldCoordinator || slices.Contains(SettingFields(), f) }

// IsOfCoordinators reports whether the field is about who coordinates, or about whether that broker works.
func (f Field) IsOfCoordinators() bool {
	return f == FieldCoordinator || f == FieldGroupCoordinator || f == FieldTransactionCoordinator
}

func (f Field) isOfPartition() bool {
	return f == FieldLeader || f == FieldReplicas || f == FieldISR || f.isOfReplica()
}

func (f Field) isOfReplica() bool { return slices.Contains(ReplicaFields(), f) }

// Item is one thing that each copy has a value for.
type Item struct {
	Field Field
	// Topic is the topic that the item belongs to, if any.
	Topic string
	// Number is the index of a partition, or the id of the broker in FieldBroker.
	Number int32
	// Owner and Key name a setting. For example, the owner "client-id=batch" has the key "producer_byte_rate".
	Owner, Key string
	// Alias, if it is not empty, is what the report of a run calls the partition.
	Alias string
}

// String names the item, such as "leader of orders-0".
func (i Item) String() string { return i.namePrefix() + i.nameSubject() }

// namePrefix and nameSubject are the two parts of an item's name. A row for several items repeats only the subject.
func (i Item) namePrefix() string {
	name := fieldNames[i.Field].one
	switch i.Field {
	case FieldTopic:
		return name + " "
	case FieldBroker:
		return "registration of " + name + " "
	case FieldACL:
		return fmt.Sprintf("%s %s on ", name, i.Key)
	case FieldTopicConfig, FieldBrokerConfig, FieldQuota:
		return fmt.Sprintf("%s %s of ", name, i.Key)
	}
	return name + " of "
}

func (i Item) nameSubject() string {
	switch {
	case i.Alias != "":
		return i.Alias
	case i.Field.isOfPartition():
		return PartitionName{i.Topic, i.Number}.String()
	case i.Field == FieldBroker:
		return strconv.Itoa(int(i.Number))
	}
	return cmp.Or(i.Owner, i.Topic)
}

func compareItems(a, b Item) int {
	return cmp.Or(
		cmp.Compare(fieldRanks[a.Field], fieldRanks[b.Field]), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Number, b.Number),
		cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Key, b.Key),
	)
}

var fieldRanks = func() map[Field]int {
	ranks := map[Field]int{}
	for rank, field := range AllFields() {
		ranks[field] = rank
	}
	return ranks
}()
