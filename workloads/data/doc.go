// Package data is the workload of produce and fetch: clients append to partitions and
// read them, through the broker that they consider the leader.
//
// It is not for import, and may change in any release. Programs start with [github.com/stalemate-io/stalemate.Run].
//
// A partition is a register, whose value is the last one below the high watermark, and
// the offset of that value is its version. A produce with acks=all is a write of a unique
// value; its answer confirms that all in-sync replicas have it. A fetch of the latest
// value is a read over the path "fetch" through the node that was considered the leader.
// If several values pass the high watermark at once, the earlier ones were written and
// overwritten at the same moment.
//
// A client learns who leads from a broker's metadata, like Kafka's clients. It asks again
// after an error and now and then, and sends the leader epoch that it knows (KIP-320). So
// a client that asks a disconnected broker is sent to the leader that this broker knows:
// a deposed leader that is unaware of it answers from its own data. Such a read is stale,
// but nothing worse: an old leader cannot move its high watermark without its followers.
//
// A produce whose answer is lost, or that ends because the leader is deposed, may have
// been appended; its outcome is unknown.
package data
