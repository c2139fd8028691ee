// Package logfact has the values of kafkalogs.Kind, and the details of facts, that only package forensics needs.
package logfact

// The kinds. They leave room for the kinds that kafkalogs exports.
const (
	// Started: a broker starts, or loads a Partition, so it had no role just before.
	Started = iota + 64
	// Stopped: a broker shuts down, or gives up its copy of a Partition.
	Stopped
	// ReplicasStopped: a broker gives up its role in a Partition, or in some that the line does not name.
	ReplicasStopped
	// TruncationRefused: a follower exits, since its leader's log ends at LogOffset, before its own. That ends at
	// HighWatermark.
	TruncationRefused
	// Asked: a Server of ZooKeeper was asked for its status. The fact has the line that gives the
	// server's mode. If the answer is Counted too, both facts point to the same Server.
	Asked
	// NotTruncated takes back the line before it: the truncation of a Partition to LogOffset dropped nothing.
	NotTruncated
	// UncleanElection: the leader in State was not in the ISR when it was elected. To may have that ISR. If the line has only the TopicID,
	// that stands for the topic's name in Partition.
	UncleanElection
	// Saved: the line belongs to the saved copy or the dump in its Detail, and names no leader.
	Saved
	// IDMismatch: a node has another topic id or cluster id than its peer. The Detail has both.
	IDMismatch
	// FormerLeader: a controller of KRaft no longer leads in PreviousEpoch, and the line does not say since when.
	// It logs this when it restarts.
	FormerLeader
)
