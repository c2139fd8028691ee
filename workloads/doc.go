// Package workloads drives a system with concurrent clients and records what
// each of them saw.
//
// It is not for import, and may change in any release. Programs start with [github.com/stalemate-io/stalemate.Run].
//
// The load is open-loop: the times at which each client's operations are due are drawn in
// advance from a Poisson process, whether or not earlier ones have returned. Clients that
// waited for a slow system before their next request would hide how slow it was
// (coordinated omission). A client does one thing at a time, so an operation that is due
// while its client is busy is not sent and not recorded; it is counted as shed.
//
// One seed determines everything that can be determined in advance: when operations are
// due, what they are, and on which key. It cannot determine how long the system takes,
// and therefore what is shed.
//
// A workload defines what the operations are; each has its own package.
//
// Packages leadership and data make one request at a time through protocol.Env, so the same
// code works in the simulator and on real clusters. Packages register and listappend have
// clients on every node, and share the code here that opens, settles and ends a run.
package workloads
