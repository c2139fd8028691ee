package kafkalogs

import (
	"fmt"
	"math"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// Kind is the kind of a Fact.
type Kind uint8

// The kinds of facts.
const (
	// Decided: a controller, the store or the metadata log has this state of a
	// partition.
	Decided Kind = iota + 1
	// Created: a controller made a new partition; its epochs start over.
	Created
	// SentRole and SentCache: a controller sends a state to the brokers To, in a
	// LeaderAndIsr or an UpdateMetadata request.
	SentRole
	SentCache
	// Received: a broker got a state in a LeaderAndIsr request. A Role shows that it acts
	// on it.
	Received
	// Handling: a broker begins to process a LeaderAndIsr request; the roles that follow
	// result from it, in no particular order.
	Handling
	// Role: a broker became leader, or follower, of a partition.
	Role
	// Cached: a broker has put a state into the metadata cache from which it answers
	// clients. Dropped: it has deleted a partition from it.
	Cached
	Dropped
	// Commanded: a broker did what a controller of this epoch requested; the line does
	// not name the partitions.
	Commanded
	// Fenced: a broker rejected a request from a controller with an old epoch, or from a
	// sender with an old broker epoch. Refused: it rejected one partition's state because
	// of its leader epoch.
	Fenced
	Refused
	// Elected: a node became the active controller, or the leader of the
	// metadata quorum, in this ControllerEpoch.
	Elected
	// Shown: a tool printed who leads, as answered by some broker. There is no epoch.
	Shown
	// Listed: a broker's answer has a Topic with this many Partitions. Listing: the topics
	// that follow are all that it knows.
	Listed
	Listing
	// Replayed: a KRaft controller applied a record with this state. An active controller
	// does so before the record is committed, and every controller again when it restarts.
	Replayed
	// Following: a node knows that it does not lead the metadata quorum in this ControllerEpoch.
	// Resigned: it stops being the active controller, and discards what is not committed.
	Following
	Resigned
	// Opened: a KRaft broker begins to hold a replica of the partition with this TopicID.
	Opened
	// Stale: the broker in To acted as leader on a State that had been replaced, so it could
	// not change the ISR. Accepted: a leader has a new state in the same leader epoch.
	Stale
	Accepted
	// Joined: a broker starts as a member of this Cluster. If that is empty, a KRaft node
	// starts, and names its cluster later or never.
	Joined
	// Fetching: a broker begins to copy a partition from the leader in State. It is told only
	// if the file lacks the broker's roles. Leading: a broker acts as leader, in an unknown epoch.
	Fetching
	Leading
	// LogCreated: a broker gets its first copy of a partition. Truncated: it drops the records of a partition from LogOffset on.
	LogCreated
	Truncated
	// LeaderBehind and FollowerBehind: the leader in State refused a fetch, since its own leader epoch
	// is older (UNKNOWN_LEADER_EPOCH) or the follower's is (FENCED_LEADER_EPOCH). FetcherRemoved: the
	// follower then gave up, or got a new role.
	LeaderBehind
	FollowerBehind
	FetcherRemoved
	// Disconnected: a broker lost contact with ZooKeeper or the controller. Unregistered: it failed
	// to register there. Registered: it succeeded.
	Disconnected
	Unregistered
	Registered
	// Counted: a Server of ZooKeeper has a number of znodes. Mismatched: the digest of its data is
	// not the one that its leader computed. ClientAhead: it refused a client that had seen a newer zxid.
	Counted
	Mismatched
	ClientAhead
)

var kindNames = [...]string{
	Decided: "decided", Created: "created", SentRole: "sent LeaderAndIsr", SentCache: "sent UpdateMetadata",
	Received: "received LeaderAndIsr", Handling: "handles LeaderAndIsr", Role: "became", Cached: "cached", Dropped: "dropped from the cache",
	Commanded: "obeyed", Fenced: "fenced", Refused: "refused", Elected: "elected", Shown: "shown",
	Listed: "listed", Listing: "lists all topics", Replayed: "replayed", Following: "following", Resigned: "resigned", Opened: "opened",
	Stale: "stale", Accepted: "accepted", Joined: "joined", Fetching: "fetching", Leading: "leading", LogCreated: "log created", Truncated: "truncated",
	LeaderBehind: "leader behind", FollowerBehind: "follower behind", FetcherRemoved: "fetcher removed", Disconnected: "disconnected",
	Unregistered: "unregistered", Registered: "registered", Counted: "counted", Mismatched: "mismatched", ClientAhead: "client ahead",
	logfact.Started: "started", logfact.Stopped: "stopped", logfact.ReplicasStopped: "replicas stopped", logfact.TruncationRefused: "truncation refused", logfact.Asked: "asked",
	logfact.NotTruncated: "not truncated", logfact.UncleanElection: "unclean election",
	logfact.Saved: "saved", logfact.IDMismatch: "id mismatch", logfact.FormerLeader: "former leader",
}

// String returns the kind in a word or two.
func (k Kind) String() string {
	if int(k) < len(kindNames) && kindNames[k] != "" {
		return kindNames[k]
	}
	return fmt.Sprintf("kind(%d)", uint8(k))
}

// Unknown marks a number that a line does not contain.
const Unknown int32 = math.MinInt32

// NoLeader and LeaderDuringDelete are special values that mean there is no leader.
const (
	NoLeader           int32 = -1
	LeaderDuringDelete int32 = -2
)

// State is a partition's leadership according to a line.
type State struct {
	Leader          int32
	LeaderEpoch     int32
	ControllerEpoch int32 // of the controller that decided it
	PartitionEpoch  int32 // zkVersion up to 3.2
	ISR             []int32
}

func unknownState() State { return State{Unknown, Unknown, Unknown, Unknown, nil} }

// Fact is one piece of information in one line.
type Fact struct {
	Kind Kind
	// File and Line are its position, Text is the content of the line, shortened for
	// display.
	File string
	Line int
	Text string
	// Part is the number of facts before this one in the same line.
	Part int
	// Time is the line's time in Kafka's default layout, empty if there is none; in a metadata log it is
	// that of the record, in ms since 1970. Do not compare the clocks of different
	// machines.
	Time string
	// Node is the node that logged it, Unknown if the line does not name it.
	Node int32
	// Source is what a collector has put before the line, without times, such as the name of a container.
	Source string
	// Controller and ControllerEpoch identify the sender of the request, and Correlation
	// connects the facts of one request; Unknown if the line does not have them.
	Controller      int32
	ControllerEpoch int32
	Correlation     int32
	// Offset is the offset in the metadata log. It is -1 elsewhere, and in a snapshot of that log.
	Offset int64
	// LogOffset is an offset in the partition's own log: its end when a broker took a Role or began
	// Fetching, while it was Leading, or after it was Truncated. It is -1 if the line has none.
	LogOffset int64
	// Records is how many were Truncated, or 0 if the line does not say.
	Records int64
	// HighWatermark is the offset below which the broker knew the partition's records to be committed, or -1.
	HighWatermark int64
	// PreviousEpoch is the leader epoch that a broker names as the one before a Role, or Unknown. It is -1 after a
	// restart. Followers of some versions repeat the new epoch instead. In Following and Resigned, it is the epoch in which
	// the node has led the quorum until this line.
	PreviousEpoch int32
	// Partition is topic-number, empty if the fact is not about one.
	Partition string
	State     State
	// TopicID tells a topic from an earlier one of the same name; empty if the line has none.
	TopicID string
	// New is set if a decision is the first for a new partition, or a role is in leader epoch
	// 0 and the broker knows of none before, or a replayed record is the first of a new topic.
	New bool
	// LeadersOnly is set in a Role up to Kafka 2.5, where a broker logs no such line when it becomes a follower.
	LeadersOnly bool
	// OfQuorum is set if a node was Elected by KRaft. During a migration, ZooKeeper counts its own epochs beside those.
	OfQuorum bool
	// To are the brokers that something is sent to. In a leader's Role or Accepted, they are those that a
	// reassignment is removing.
	To []int32
	// Why is the reason for a rejection or a failure.
	Why string
	// Topic and Partitions belong to Listed, Cluster to Joined.
	Topic      string
	Partitions int
	Cluster    string
	// Server is set in the facts about ZooKeeper's servers, and only there.
	Server *Server
	// Detail has what else package forensics needs to know, or is nil. Its content is not part of the API.
	Detail *logfact.Detail `json:"-"`
}
