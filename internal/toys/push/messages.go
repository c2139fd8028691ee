package push

import "github.com/stalemate-io/stalemate/internal/systems/protocol"

// The messages between controllers and brokers have the names of Kafka's requests, and
// those of their fields that matter here. Requests share slices, so nobody may change a
// message after it was sent.

// Header is what every push has in common.
type Header struct {
	Controller      int32 // id of the sending controller
	ControllerEpoch int32 // the epoch in which the controller was elected
	BrokerEpoch     int64 // the incarnation of the broker that the push is for: the czxid of its registration
	ID              uint64
}

// PartitionState is the state of a partition in a push.
type PartitionState struct {
	Partition       protocol.Partition
	ControllerEpoch int32 // of the controller that wrote the state, not of the sender
	Leader          int32
	LeaderEpoch     int32
	ISR             []int32
	Version         int32 // partition epoch: version of the state node
	Replicas        []int32
	Adding          []int32
	Removing        []int32
	IsNew           bool // LeaderAndIsr only: the replica has no data yet
}

// LeaderAndISRRequest makes a broker leader or follower of partitions.
type LeaderAndISRRequest struct {
	Header
	Partitions  []PartitionState
	LiveLeaders []int32
}

// LeaderAndISRResponse has a code for each partition of the request, in the same order. A
// broker that refuses to follow an unknown leader answers None, as in Kafka.
type LeaderAndISRResponse struct {
	Error      protocol.Code
	Partitions []protocol.Code
}

// UpdateMetadataRequest replaces a broker's list of live brokers as a whole and
// merges partitions into its metadata cache.
type UpdateMetadataRequest struct {
	Header
	Partitions  []PartitionState
	LiveBrokers []int32
}

// UpdateMetadataResponse answers an UpdateMetadataRequest.
type UpdateMetadataResponse struct {
	Error protocol.Code
}

// StopReplicaRequest ends a broker's role in partitions.
type StopReplicaRequest struct {
	Header
	Partitions []StopReplicaPartition
}

// StopReplicaPartition is a partition of a StopReplicaRequest. A negative leader epoch is
// not checked.
type StopReplicaPartition struct {
	Partition   protocol.Partition
	LeaderEpoch int32
	Delete      bool // delete the replica's data too
}

// StopReplicaResponse answers a StopReplicaRequest, partition by partition.
type StopReplicaResponse struct {
	Error      protocol.Code
	Partitions []protocol.Code
}

// AlterPartitionRequest asks the controller to commit in-sync sets that a leader requests
// (KIP-497).
type AlterPartitionRequest struct {
	Broker      int32
	BrokerEpoch int64
	Partitions  []AlterPartition
}

// AlterPartition is a partition of an AlterPartitionRequest.
type AlterPartition struct {
	Partition   protocol.Partition
	LeaderEpoch int32
	ISR         []int32
	Version     int32
}

// AlterPartitionResponse answers an AlterPartitionRequest, partition by
// partition in its order.
type AlterPartitionResponse struct {
	Error      protocol.Code
	Partitions []AlterPartitionResult
}

// AlterPartitionResult is the state that was committed, or the reason why it was not.
type AlterPartitionResult struct {
	Error       protocol.Code
	Leader      int32
	LeaderEpoch int32
	ISR         []int32
	Version     int32
}

// ControlledShutdownRequest asks the controller to move leadership away from a
// broker that is about to stop.
type ControlledShutdownRequest struct {
	Broker      int32
	BrokerEpoch int64
}

// ControlledShutdownResponse lists the partitions that the broker still leads.
type ControlledShutdownResponse struct {
	Error     protocol.Code
	Remaining []protocol.Partition
}

// ShutdownRequest tells a broker to stop cleanly: hand over its leaderships,
// remove its registration, and answer.
type ShutdownRequest struct{}

// ShutdownResponse reports that the broker has stopped. Remaining lists the partitions that
// no other broker could take over.
type ShutdownResponse struct {
	Remaining []protocol.Partition
}

// ReplicaFetchRequest is a follower's fetch from a leader.
type ReplicaFetchRequest struct {
	Replica     int32
	BrokerEpoch int64
	Partitions  []ReplicaFetch
}

// ReplicaFetch is a partition of a ReplicaFetchRequest. Offset is the end of the follower's
// log. It also acknowledges all records before it.
type ReplicaFetch struct {
	Partition        protocol.Partition
	Offset           int64
	LeaderEpoch      int32 // the follower's
	LastFetchedEpoch int32 // of the last record of its log; -1 for an empty one
}

// ReplicaFetchResponse contains only the partitions of the request for which there is
// something new.
type ReplicaFetchResponse struct {
	Partitions []ReplicaFetchResult
}

// ReplicaFetchResult is a leader's answer on one partition: an error, the place where the
// logs diverge, or records.
type ReplicaFetchResult struct {
	Partition     protocol.Partition
	Error         protocol.Code
	Records       []Record
	HighWatermark int64
	// Diverging reports that the follower's log has records that the leader's log does not
	// have. DivergingEpoch is then the leader's newest epoch that is not above the
	// follower's, and DivergingEnd the offset where it ends.
	Diverging      bool
	DivergingEpoch int32
	DivergingEnd   int64
}

// Record is one record of a partition's log.
type Record struct {
	Epoch int32 // leader epoch in which it was appended
	Value int64
}

// Kind names the message for fault schedules.
func (*LeaderAndISRRequest) Kind() string       { return "LeaderAndIsr" }
func (*UpdateMetadataRequest) Kind() string     { return "UpdateMetadata" }
func (*StopReplicaRequest) Kind() string        { return "StopReplica" }
func (*AlterPartitionRequest) Kind() string     { return "AlterPartition" }
func (*ControlledShutdownRequest) Kind() string { return "ControlledShutdown" }
func (*ReplicaFetchRequest) Kind() string       { return "Fetch" }
