// Package messages is the workload of logs such as Kafka's partitions: clients send
// messages and poll them.
//
// It is not for import, and may change in any release. Programs start with [github.com/stalemate-io/stalemate.Run].
//
// Senders send one message at a time, or several to one log. Readers poll every log from
// its first message on. Members of a group divide the logs among them, and now and then
// one of them leaves and joins again, so that logs are reassigned. Transactors poll like
// such members and send messages in the same transaction.
//
// After everything is healed each log gets one more message. Every reader reads up to it,
// which reveals any that is stuck, and a new one reads everything from the first message
// on. So whatever was not polled by then is lost, and not merely unread.
//
// A system without groups or transactions has only senders and readers. For etcd, the log is
// the list of all changes to its keys, which clients poll through watches.
package messages
