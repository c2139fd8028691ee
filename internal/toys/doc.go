// Package toys provides two small control planes, push and kraft, as systems under test. It
// runs them in a simulated cluster with faults and clients, and checks the history.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
//
// This package serves the stalemate command, and is not meant to be imported.
//
// Their nodes are deterministic state machines, which use only the Env of package node: send,
// call, timer, disk, store, clock and random numbers. This package also names the cause of each
// anomaly. Below it:
//
//   - push is the controller of the ZooKeeper era: it writes to a store, then pushes to
//     brokers.
//   - kraft is the metadata log: raft replicates an epochlog of metadata records, which
//     controllers write and brokers follow.
//   - sim is the simulator: virtual time, one seed, and faults at any effect.
//   - tcp runs a node in a real process, wire encodes its messages and serves Kafka's protocol,
//     and store is its ZooKeeper session.
//   - processes builds a cluster of such processes with proxies on every link, or of containers
//     that run them. After the run it reads the true state from their disks and traces.
//   - scenarios describes the named divergences as text files with their expected output. They
//     run in the simulator, as processes or in containers.
//   - explore searches seeds for failing runs and reduces them to text files that replay byte
//     for byte. Clients record their actions as leadership.Op, and a script repeats them.
package toys
