// Package kraft is a small version of the KIP-500 control plane: one replicated log of
// metadata that all nodes follow. Controllers are the voters of a Raft quorum (package
// raft, after KIP-595). The one that leads the quorum is the active controller: it
// decides who leads each partition, and writes the decision to the log. Brokers observe
// the log and apply its committed records in offset order (package metadata).
//
// This package serves the stalemate command, and is not meant to be imported.
//
// So brokers cannot contradict each other, but they can be behind, by an offset that
// every answer contains. A broker that is cut off from the controllers continues to answer
// from an old prefix of the log, and to lead its partitions. But two brokers that have
// applied the same offset give the same answer. Invariants checks this at every step,
// together with the safety of the log itself. Truth extracts the changes of leadership
// from the log.
//
// # Read paths
//
//	path     asked                answers from                       promise
//	broker   any node             the image that it has applied      ordered lag
//	leader   active controller    its image, without asking others   ordered lag, bounded by check-quorum
//	quorum   active controller    its image, after a majority has    linearizable
//	                              confirmed that it still leads
//
// The active controller accepts changes of leadership, and answers once the record is
// committed. After NotController and similar errors, nothing was done. RequestTimedOut
// means that the controller was deposed meanwhile, and the change may still be committed
// or not. A produce with this answer was appended and may survive.
//
// # The same as in Kafka
//
//   - the log: roles, pre-vote, check-quorum, epochs, truncation, high watermark and
//     snapshots, written after Kafka's design and behaviour;
//   - brokers: the epoch, which is the offset of a registration, heartbeats, fencing,
//     unfencing once the registration is applied, and the distinction of two incarnations;
//   - a running broker acts only on the log: neither an error nor Fenced in the answer to
//     a heartbeat stops it (with the guard self-fencing it does);
//   - the metadata cache is published before the role store acts (RoleDelay), so the two
//     may differ by a delta;
//   - partitions: in-sync replicas changed by AlterPartition, a high watermark over the
//     largest set that may be in sync, and truncation by leader epoch.
//
// Missing are dynamic quorums, the append linger, controlled shutdown, eligible leader
// replicas and transactions. As in Kafka, the durability of a partition depends on its
// replicas, and brokers do not flush (with the guard data-flush they do).
//
// # What the model adds to Kafka
//
//   - The paths leader and quorum, and so the guard quorum-confirm. Kafka's clients ask only
//     brokers, and no read waits for a majority: KRaft has no linearizable read of who leads.
//   - A leader refuses a produce with another leader epoch. Kafka's request has no such field.
//   - The three extra guards below.
//
// Failovers may take other times than in Kafka. A call of the log times out after 1 s, not 2 s,
// and is repeated after 50 ms, not 20 ms. A candidate that was refused pauses for a random time,
// where Kafka's waits out its election timeout. MinISR is 2, not 1.
//
// # What each guard prevents
//
// The tests show that each of the first eight is needed: without it, the listed failure
// happens within 2,000 seeds of a storm, and with it, in none of them (STALEMATE_SEEDS
// sets the number of seeds).
//
//	pre-vote                  a voter that was cut off deposes a healthy leader when it returns
//	check-quorum              a leader that was cut off stays leader long after its successor's election
//	vote-durability           two leaders in one epoch, after a voter forgets its vote
//	fsync-before-ack          a committed record is lost when the nodes that acknowledged it crash
//	truncation-on-divergence  logs that differ below the high watermark
//	hw-own-epoch              a record of an earlier epoch is committed and then overwritten
//	quorum-confirm            a quorum read that misses an acknowledged change
//	broker-epoch              an in-sync replica that lacks committed records, after a restart
//	self-fencing (extra)      a broker that is cut off from the controllers continues to serve
//	data-flush (extra)        acknowledged records of partitions lost when all in-sync replicas crash
//	tie-break (extra)         two voters split the vote, which delays a failover
//
// # What is traced
//
//	event            node                  fields
//	candidate        controller            epoch
//	voted            controller            epoch; peer: the candidate
//	leading          controller            epoch; version: its first offset
//	active           controller            epoch; version: offset applied
//	following        any                   epoch; peer: the leader
//	resigned         controller            epoch
//	truncated        any                   epoch; version: the new end; peer: the leader
//	snapshot         any                   epoch; version: its end
//	snapshot-loaded  any                   epoch; version: its end; peer: the sender
//	registered       active controller     version: the broker epoch; peer: the broker
//	unfenced, fenced active controller     version: of the first record; peer: the broker
//	appended         active controller     the partition's state, not yet committed
//	committed        active controller     the partition's state
//	alter-refused    active controller     key, epoch; reason; peer: the broker
//	running          broker                version: the broker epoch
//	applied          broker                the partition's state, now in the metadata cache
//	role             broker                the partition's state, now in the role store
//	role-stopped     broker                key; it no longer hosts the partition
//	halted           any                   reason; the node has stopped for good
//
// A partition's state is its key, leader, leader epoch and version, which is the offset
// of its record.
package kraft
