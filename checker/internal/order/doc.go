// Package order decides whether one order of the writes to registers explains what every observer
// saw, and measures how stale the reads were in it.
//
// That tells lag from divergence. A node that returns 1, 1, 2 after 3 was written is only behind. One that returns 2
// and then 1 needs each write to come before the other. Such a contradiction is a cycle, which needs no search, and is its own proof.
//
// [Find] builds a graph of the order of writes to each key, the order of reads by each observer,
// reads-from, read-before-next-write, and real time among writes. The shortest cycle explains a
// divergence.
//
//   - states.go has the states of a key, and resolver.go chooses how to order them. by_version.go orders them by their
//     versions, with the help of read_versions.go, redundant_writes.go, place_by_version.go and cas_by_version.go. If some
//     versions are missing, relation.go collects the order that is certain, and versions.go places the other writes.
//   - If values repeat, values.go finds the values that nobody had written, and search.go searches for an
//     order. That search also serves other objects. proof.go and leap.go explain why it found none.
//   - key.go has the rules for one key, and graph.go and cycle.go have the rules across keys. skew.go
//     is about paths that are ordered only per key.
//   - ambiguous.go takes up what all these leave undecided. common.go and the files named after it search for an order
//     of all keys together, for registers and for every other object. common_queue.go, common_repair.go and
//     common_overtaking.go are for queues whose clocks do not show the order of each client.
//   - client_order.go adds the order of each client where the clocks do not show it.
//   - steps.go gives the reason for each step of a cycle, and older.go proves that a value is older than another.
//   - final.go chooses an order in which the final reads are not stale.
//   - sequence.go hands out the order that was found, and freshest.go improves it for each key alone.
//     fresh_search.go and fresh_reads.go do that for the objects whose states freshest.go cannot tell from their writes.
//   - stale.go and stale_values.go measure staleness, and session.go checks the session guarantees.
package order
