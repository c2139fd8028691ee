// Package leadership is the workload of leadership: clients of a simulated control plane
// move the leadership of partitions, and ask every node who leads.
//
// It is not for import, and may change in any release. Programs start with [github.com/stalemate-io/stalemate.Run].
//
// A partition is a register. Its value is the leader together with the leader epoch,
// "b2/5", so that every change of leadership writes a unique value; its version is the
// leader epoch. An election or a reassignment is a write, and asking a node is a read
// along the path used. A node that answers LEADER_NOT_AVAILABLE has returned no
// information: it may know of no leader, or of one that it considers dead. An accepted
// reassignment is recorded as failed, since it leads to several later changes, which are
// attributed to the system.
//
// # Elections that no client requested
//
// Leaders also change without a request, when a broker dies or a replica is dropped. A
// read of such a leader would return a value that no client wrote. So after the run the
// truth, which is the order in which the store or the metadata log committed all changes,
// is merged into the history (see Merge): each change that no client's acknowledged write
// accounts for becomes a write by the system, which begins and ends where it was
// committed. That includes the changes that requests caused after their client had given up.
// Such a request is recorded as failed, so that it cannot blur the order of the commits.
//
// # Final reads
//
// After everything is healed and has had time to settle, the nemesis event "final-reads"
// is recorded and every broker is asked for every partition once more, over each path of
// brokers. A stale answer then is not lag: the broker is stuck.
//
// # Clocks
//
// Kafka's logs contain wall-clock times. Package internal/systems/clock records what the clock showed
// during a run, and a change is never placed after a response that reports it. A wrong clock
// therefore changes lags, but not whether there is one order.
package leadership
