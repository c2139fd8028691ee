package kraft

import (
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
)

// Error codes between brokers and controllers, named as in Kafka.
const (
	BrokerNotAvailable          protocol.Code = "BROKER_NOT_AVAILABLE"
	DuplicateBrokerRegistration protocol.Code = "DUPLICATE_BROKER_REGISTRATION"
	IneligibleReplica           protocol.Code = "INELIGIBLE_REPLICA"
	InvalidReplicaAssignment    protocol.Code = "INVALID_REPLICA_ASSIGNMENT"
)

// BrokerRegistrationRequest asks the active controller to register a broker.
type BrokerRegistrationRequest struct {
	Broker int32
	// Incarnation is a random number that is new at every start of the broker.
	Incarnation uint64
}

// BrokerRegistrationResponse contains the broker epoch.
type BrokerRegistrationResponse struct {
	Error protocol.Code
	Epoch int64
}

// BrokerHeartbeatRequest keeps a broker's session alive.
type BrokerHeartbeatRequest struct {
	Broker int32
	Epoch  int64
	// Applied is the offset before which the broker has applied the log.
	Applied int64
	// WantFence reports that the broker is not ready to be unfenced.
	WantFence bool
}

// BrokerHeartbeatResponse contains the controller's view of the broker.
type BrokerHeartbeatResponse struct {
	Error    protocol.Code
	CaughtUp bool
	Fenced   bool
}

// AlterPartitionRequest asks the active controller for other in-sync replicas of
// a partition that the sender leads.
type AlterPartitionRequest struct {
	Broker         int32
	BrokerEpoch    int64
	Partition      protocol.Partition
	LeaderEpoch    int32
	PartitionEpoch int32
	ISR            []InSync
}

// InSync is an in-sync replica with the broker epoch that the leader knows, or -1 if it
// knows none.
type InSync struct {
	Broker      int32
	BrokerEpoch int64
}

// AlterPartitionResponse contains the partition's committed state.
type AlterPartitionResponse struct {
	Error          protocol.Code
	Leader         int32
	LeaderEpoch    int32
	PartitionEpoch int32
	ISR            []int32
}

// ReplicaFetchRequest is a follower's fetch of all partitions that it follows at one
// leader.
type ReplicaFetchRequest struct {
	Broker      int32
	BrokerEpoch int64
	Partitions  []ReplicaPosition
}

// ReplicaPosition is where a follower's log of a partition ends.
type ReplicaPosition struct {
	Partition   protocol.Partition
	LeaderEpoch int32
	Offset      int64
	LastEpoch   int32
}

// ReplicaFetchResponse contains the partitions for which there is something new.
type ReplicaFetchResponse struct {
	Error      protocol.Code
	Partitions []ReplicaData
}

// ReplicaData contains a partition's records, or where the follower must truncate its log.
// Partition, LeaderEpoch and Offset are those of the request.
type ReplicaData struct {
	Partition     protocol.Partition
	LeaderEpoch   int32
	Offset        int64
	Error         protocol.Code
	Diverging     *epochlog.EpochEnd
	Batches       []*epochlog.Batch
	HighWatermark int64
}

// Kind names the message in fault schedules and stories.
func (*BrokerRegistrationRequest) Kind() string  { return "BrokerRegistration" }
func (*BrokerRegistrationResponse) Kind() string { return "BrokerRegistrationResponse" }
func (*BrokerHeartbeatRequest) Kind() string     { return "BrokerHeartbeat" }
func (*BrokerHeartbeatResponse) Kind() string    { return "BrokerHeartbeatResponse" }
func (*AlterPartitionRequest) Kind() string      { return "AlterPartition" }
func (*AlterPartitionResponse) Kind() string     { return "AlterPartitionResponse" }
func (*ReplicaFetchRequest) Kind() string        { return "ReplicaFetch" }
func (*ReplicaFetchResponse) Kind() string       { return "ReplicaFetchResponse" }
