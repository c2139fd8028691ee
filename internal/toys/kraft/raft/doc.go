// Package raft is the pull-based Raft of Kafka's metadata log (KIP-595), with
// pre-vote (KIP-996), check-quorum (KAFKA-15489) and snapshots (KIP-630). It adds reads
// that a majority confirms, which Kafka does not have.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// Unlike in textbook Raft, the leader does not send records: voters and observers fetch
// them from it. The offset from which a voter fetches acknowledges everything before it.
// The leader does not store a next index for each follower. A Fetch contains the
// follower's end offset and the epoch of its last record; if the logs differ there, the
// answer says where to truncate. If there is nothing new, the fetch waits at the leader,
// so an idle quorum sends few messages, and followers notice a lost leader because their
// fetches fail.
//
// A Replica is driven through a node.Env and has no goroutine. The epoch, the vote and a
// voter's log have to survive a crash, so they are durable before any message that
// depends on them is sent.
//
// Every safety rule can be switched off (Guards), to show that a checker detects the
// result. Watch checks Raft's invariants over a whole quorum.
package raft
