// Package logs determines what became of the messages in logs, such as Kafka's
// partitions: which were lost, delivered twice, skipped or delivered in the wrong order.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Check].
//
// Clients send messages to logs and poll them. A log gives each message an offset, and no
// message is sent to it twice. So every polled message reveals who sent it and its
// position. Check first finds out which messages were committed, and sorts all messages
// that were seen by their offsets (join.go). That order shows what is wrong with a single
// log (log.go). Then it follows each client through the logs (client.go).
//
// The rules are those of Jepsen's workload for Kafka and similar systems. They assume
// that consumers begin with the first message, and that no message is removed from a log.
//
// # Rules for what is not known
//
//   - Read paths with the same promise are checked as one history. So a message that arrived
//     over another path is not lost.
//   - A message is before all messages that were sent after it was acknowledged, even if its
//     offset is unknown.
//   - If a transaction has an unknown outcome and one of its messages was polled, all of them
//     are in their logs from then on. If one was never polled and nobody read past it,
//     exactly-once is undecided.
//   - After an assign with seek-to-beginning?, a consumer must receive the first message of
//     each log.
//   - If a poll does not return offsets, all levels that are not violated are undecided.
//   - After a subscribe, the system moves logs between consumers. The messages that a consumer
//     polls are then compared only within one operation, and not for logs that were moved
//     during it.
//   - If consumers name their group, the group is to get each message once (groups.go). Otherwise
//     any number of consumers may get it.
//   - Equal values in two logs are different messages, unless the event one-topic lists both logs.
//   - Kafka does not isolate transactions from each other, so their messages may be mixed in
//     any order.
package logs
