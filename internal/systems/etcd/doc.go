// Package etcd runs real etcd members, or connects to existing ones, as a system under
// test.
//
// Most programs need it only to choose the system of an experiment. Start with [github.com/stalemate-io/stalemate.Run].
//
// Requests go to the HTTP gateway of each member, so that it is known which member
// answers, and no request is sent twice.
//
// The version of a value is its revision, which gives one order over all keys. A failed write is
// unknown, unless the member refused it or was never reached. "Database space exceeded" is no
// refusal, because etcd applies the write that exceeds the quota. Clients log in again when a token
// has expired, or when users or roles have changed. At the end, a watch from the run's first
// revision returns every write, which decides those without an answer.
//
// # The workload log
//
// All keys together are one log, and each change is a message with a unique number. An odd message
// is a write to one of the run's keys. The even messages of a client create a key and delete it in
// turn. A negative message is a change that no client asked for.
//
// A watching client alternates between two phases, each of 200 polls that return events. In the
// first, it cancels its watch at every 20th poll, and resumes it after the last event that it
// received. In the second, it keeps the watch open. At the end every watch must deliver a final
// write, and a new watch delivers all events from the beginning.
//
// With compaction, a client that has cancelled its watch compacts all revisions before the one at
// which it resumes. Watches that are further behind go on at the oldest revision that is left. A
// compaction that the run did not make fails the polls of such a watch, with a warning. The cache of
// the path watch reads all keys again instead.
package etcd
