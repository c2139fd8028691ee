// Package nemesis breaks a cluster on a schedule and heals it again.
//
// It is not for import, and may change in any release. Programs start with [github.com/stalemate-io/stalemate.Run].
//
// A Fault is a kind of failure, usually an action at a target: it can check whether it is
// possible in a cluster, and plan one Disruption of it. A Nemesis carries out windows one after
// another, or a Script, whose faults may overlap and wait for events. It leaves the cluster
// healed, even if the run is cancelled during a fault.
//
// Each disruption is recorded in the history as a histories.Fault, with the traits of its fault.
//
// A target is a leader, or a number of nodes. A leader leads the cluster or a key, and a fault that
// is to depose one lasts until all that it led has a successor. If nodes have roles, a target can
// stay within one, and minorities and majorities are taken within each.
//
// # The pace of faults
//
// With a Pace, the failovers of a cluster set the times of random faults:
//
//   - A fault at the leader goes on for half a failover after the successor's write, between 0.1 and 1 s.
//   - The next fault begins when a leader has served for a little longer than a failover, or for the
//     default of --fault-rest if that is shorter.
//   - A fault at any other node is shortened to four failovers, if the same action was measured at the
//     leader.
//   - A fault at the leader begins shortly before or just after a write is acknowledged. The followers
//     then have answers on the way, or do not know yet that the write is committed.
//   - ZooKeeper's leader counts its followers once in each tick. So a partition begins just after a
//     count, if the run saw the leader's election.
package nemesis
