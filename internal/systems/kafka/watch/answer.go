package watch

// ID is the id of a topic. It is zero if brokers do not report ids.
type ID [16]byte

// None means no leader, or an epoch, offset or version that is unknown.
const None = -1

// Answer is a broker's answer in one round.
type Answer struct {
	Broker int32
	// Silence is why the broker did not answer. It is empty if it did.
	Silence string
	// NotAsked means that the broker got no request, because it has no known address of its own. Silence then says so.
	NotAsked bool
	// IsMisrouted means that the broker's address leads to the broker AnsweredBy. Silence then says so.
	IsMisrouted bool
	AnsweredBy  int32
	// Version is the version of Kafka's Metadata response. It has leader epochs from 7
	// on.
	Version int16
	// Offset is how far the broker has applied the metadata log; None if there is no such log.
	Offset int64
	Topics []Topic
	// FailedTopics are the topics for which the broker gave an error, such as a refusal. It may or may not have them.
	FailedTopics []string
	// Roles are the answers about the partitions of Judge.Suspects. UnknownRoles has those that got an error or no answer.
	Roles        []Role
	UnknownRoles []Suspect
}

// Topic is a topic as a broker describes it.
type Topic struct {
	ID         ID
	Name       string
	Partitions []Partition // by partition number
}

// Partition is the leader of a partition and the leader epoch.
type Partition struct{ Leader, Epoch int32 }

// unheard means that nothing was reported yet.
var unheard = Partition{None, -2}

// Suspect is a partition that a broker led until an epoch ended.
type Suspect struct {
	Topic     string
	ID        ID
	Partition int32
	Epoch     int32
}

// Role reports whether a broker still serves a partition as its leader in the epoch.
type Role struct {
	Suspect
	Serves bool
}
