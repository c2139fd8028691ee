package raft

import (
	"cmp"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Config contains the settings that all replicas of a quorum share. Zero means the default,
// which is that of Kafka unless stated otherwise.
type Config struct {
	// Voters are the members of the quorum. All other replicas are observers.
	Voters []node.ID
	// ElectionTimeout T determines how long a voter without a leader waits before it starts
	// an election: a random time in [T, 2T). Default 1 s.
	ElectionTimeout time.Duration
	// FetchTimeout is the time after which a follower gives up a leader that does not
	// answer its fetches. Default 2 s. A leader resigns if no majority has fetched from it
	// for one and a half times as long.
	FetchTimeout time.Duration
	// FetchMaxWait is how long the leader holds back a fetch if there are no new records.
	// Default 500 ms.
	FetchMaxWait time.Duration
	// RequestTimeout is how long a replica waits for an answer. Default 1 s, half of
	// Kafka's, so that a follower can fetch again before FetchTimeout if a message is lost.
	RequestTimeout time.Duration
	// RetryBackoff is the pause before a request is repeated. Default 50 ms; Kafka's is 20 ms.
	RetryBackoff time.Duration
	// MaxElectionBackoff limits the random pause after a lost election. The pause grows
	// exponentially with the elections lost in a row. Default 1 s. Kafka waits out the
	// election timeout instead.
	MaxElectionBackoff time.Duration
	// MaxFetchBatches limits the batches in the answer to one fetch. Default 64.
	MaxFetchBatches int
	// SnapshotEvery is the number of applied records after which a replica takes a snapshot
	// and shortens its log. Default 0: never.
	SnapshotEvery int64
	// SnapshotChunk limits the bytes in one answer to FetchSnapshot. Default 4 KiB.
	SnapshotChunk int
	// EagerHighWatermark makes the leader answer a waiting fetch as soon as the high
	// watermark is above the one that the follower knows (KIP-1166, Kafka 4.1). Without it,
	// followers learn of a commit only with the next answer, up to FetchMaxWait later.
	EagerHighWatermark bool
	// Guards are the safety rules that are on.
	Guards Guards
}

// Guards are Raft's safety rules, each of which can be switched off.
type Guards struct {
	// PreVote makes a voter ask whether a majority would vote for it before it increments
	// the epoch. So a voter that was cut off does not depose a healthy leader when it
	// returns.
	PreVote bool
	// CheckQuorum makes a leader resign if no majority fetches from it.
	CheckQuorum bool
	// VoteDurability makes a voter write its vote to disk before it answers.
	VoteDurability bool
	// FsyncBeforeAck makes records durable before they count. A follower writes them to
	// disk before its next fetch, and the leader before it advances the high watermark.
	FsyncBeforeAck bool
	// Truncation makes the leader compare the epochs of the two logs at every fetch, and
	// the follower remove records that the leader does not have.
	Truncation bool
	// OwnEpochCommit makes a leader commit records of earlier epochs only together with a
	// record of its own epoch.
	OwnEpochCommit bool
	// QuorumConfirm makes a leader answer a quorum read only after a majority has confirmed
	// that it still leads.
	QuorumConfirm bool
	// TieBreak lets only one of two prospectives become a candidate, so that they do not split
	// the vote. It needs PreVote. Kafka does not have it.
	TieBreak bool
}

// AllGuards returns guards with all rules on that Kafka has.
func AllGuards() Guards {
	return Guards{
		PreVote: true, CheckQuorum: true, VoteDurability: true, FsyncBeforeAck: true,
		Truncation: true, OwnEpochCommit: true, QuorumConfirm: true,
	}
}

// withDefaults replaces zero values with the defaults.
func (c Config) withDefaults() Config {
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, time.Second)
	c.FetchTimeout = cmp.Or(c.FetchTimeout, 2*time.Second)
	c.FetchMaxWait = cmp.Or(c.FetchMaxWait, 500*time.Millisecond)
	c.RequestTimeout = cmp.Or(c.RequestTimeout, time.Second)
	c.RetryBackoff = cmp.Or(c.RetryBackoff, 50*time.Millisecond)
	c.MaxElectionBackoff = cmp.Or(c.MaxElectionBackoff, time.Second)
	c.MaxFetchBatches = cmp.Or(c.MaxFetchBatches, 64)
	c.SnapshotChunk = cmp.Or(c.SnapshotChunk, 4<<10)
	return c
}

// checkQuorumTimeout is how long a leader continues without fetches from a
// majority.
func (c Config) checkQuorumTimeout() time.Duration { return c.FetchTimeout * 3 / 2 }
