// Package kafka runs real Apache Kafka on this machine, in either generation: brokers
// whose controller keeps the metadata in ZooKeeper and pushes it to them, and brokers
// that read it from a log replicated by a quorum of controllers (KIP-500).
//
// Most programs need it only to choose the system of an experiment. Start with [github.com/stalemate-io/stalemate.Run].
//
// Every node is a separate process. Between nodes there are proxies, one in front of
// each node. They use the kernel's tables to find out which process has dialled, so
// that each directed link can be broken without root. (That needs Linux; elsewhere
// nodes can only be killed and paused.) Clients connect to brokers directly, not
// through the proxies.
//
// Nodes can also be containers, whose links are cut by routes; see package docker.
//
// Each broker is asked directly, without a client library that has a cache of its
// own.
//
// requests.go has the requests, package codec the record batches, logs.go ordinary clients that
// send and poll messages, and faults.go the faults that hit a broker because it leads
// partitions. existing.go is a system of its own, because its settings are those of Kafka's
// tools.
//
// access.go logs in, stores.go reads JKS and PKCS#12, and refusals.go finds out why a listener hangs up.
// pool.go shares connections and keeps them across timeouts, handshakes.go keeps TLS from overloading
// brokers, and latency.go derives limits from how fast they are.
//
// For a watch, watcher.go sends the same requests to every broker. On large clusters, turns.go chooses
// a part of the topics for each round. All brokers are asked about the same part, so the rounds still
// order the answers.
//
// # Reading who leads
//
// The path broker sends Metadata requests.
//
// The path role uses the error of a Fetch with leader epoch 0 (KIP-320, KIP-951). Kafka reads leader
// and epoch without a lock, so an answer counts only if it is the same twice in a row. Package leadership
// removes the torn answers that get past this. In the first epoch of a partition the broker does not
// reject the request, so there is no answer. A broker updates its roles one partition after another, so
// histories declare this path as ordered only per key.
//
// With the metadata log, answers on the path broker also have a metadata offset. It comes from
// ApiVersions, which is requested before and after. If the two offsets differ, the answer has none.
//
// To change a leader, AlterPartitionReassignments makes the chosen broker the preferred one, and
// ElectLeaders elects it. Committed changes are read after all nodes have stopped. Of the metadata
// log, which kafka-dump-log decodes, only records on a majority of controllers count. Kafka's storage
// tool formats that log, so the default features of a new cluster are on.
package kafka
