package raft

import (
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Error codes of the metadata log that clients never see.
const (
	SnapshotNotFound   protocol.Code = "SNAPSHOT_NOT_FOUND"
	PositionOutOfRange protocol.Code = "POSITION_OUT_OF_RANGE"
)

// Standing is part of every answer. It contains the sender's epoch and the leader of that
// epoch, if the sender knows it.
type Standing struct {
	Epoch  int32
	Leader node.ID
}

// VoteRequest asks for a vote. With PreVote it only asks whether the voter would vote for
// the candidate.
type VoteRequest struct {
	Candidate node.ID
	// Epoch is the epoch of the election. With PreVote, it is the sender's current epoch.
	Epoch int32
	// LastEpoch and LastOffset are the epoch of the candidate's last record
	// and its log end offset.
	LastEpoch  int32
	LastOffset int64
	PreVote    bool
}

// VoteResponse answers a VoteRequest.
type VoteResponse struct {
	Error protocol.Code
	Standing
	Granted bool
}

// BeginQuorumEpochRequest announces a leader to a voter.
type BeginQuorumEpochRequest struct {
	Leader node.ID
	Epoch  int32
}

// BeginQuorumEpochResponse without an error confirms that the voter follows the leader.
type BeginQuorumEpochResponse struct {
	Error protocol.Code
	Standing
}

// EndQuorumEpochRequest reports that the leader has resigned.
type EndQuorumEpochRequest struct {
	Leader node.ID
	Epoch  int32
	// Preferred are the other voters, those with the longest logs first. The first one
	// starts an election at once.
	Preferred []node.ID
}

// EndQuorumEpochResponse answers an EndQuorumEpochRequest.
type EndQuorumEpochResponse struct {
	Error protocol.Code
	Standing
}

// FetchRequest asks for the records after the sender's log, and acknowledges those in it.
type FetchRequest struct {
	Replica node.ID
	// Epoch is the epoch in which the sender considers the receiver the leader.
	Epoch int32
	// Offset is the sender's log end offset, LastEpoch the epoch of its last
	// record.
	Offset    int64
	LastEpoch int32
	// HighWatermark is the one that the sender knows (KIP-1166).
	HighWatermark int64
}

// SnapshotID identifies a snapshot of everything before End. Epoch is that of the last
// record in it.
type SnapshotID struct {
	End   int64
	Epoch int32
}

// FetchResponse contains records, the point where the follower must truncate its log, or
// the snapshot that it must fetch first.
type FetchResponse struct {
	Error protocol.Code
	Standing
	// HighWatermark is -1 while the leader does not know it.
	HighWatermark int64
	Diverging     *epochlog.EpochEnd
	Snapshot      *SnapshotID
	Batches       []*epochlog.Batch
}

// FetchSnapshotRequest asks for the part of a snapshot that begins at Position.
type FetchSnapshotRequest struct {
	Replica  node.ID
	Epoch    int32
	ID       SnapshotID
	Position int
}

// FetchSnapshotResponse contains a part of a snapshot, which has Size bytes in total.
type FetchSnapshotResponse struct {
	Error protocol.Code
	Standing
	ID       SnapshotID
	Size     int
	Position int
	Bytes    []byte
}

// Kind names the message in fault schedules and stories.
func (*VoteRequest) Kind() string              { return "Vote" }
func (*VoteResponse) Kind() string             { return "VoteResponse" }
func (*BeginQuorumEpochRequest) Kind() string  { return "BeginQuorumEpoch" }
func (*BeginQuorumEpochResponse) Kind() string { return "BeginQuorumEpochResponse" }
func (*EndQuorumEpochRequest) Kind() string    { return "EndQuorumEpoch" }
func (*EndQuorumEpochResponse) Kind() string   { return "EndQuorumEpochResponse" }
func (*FetchRequest) Kind() string             { return "Fetch" }
func (*FetchResponse) Kind() string            { return "FetchResponse" }
func (*FetchSnapshotRequest) Kind() string     { return "FetchSnapshot" }
func (*FetchSnapshotResponse) Kind() string    { return "FetchSnapshotResponse" }
