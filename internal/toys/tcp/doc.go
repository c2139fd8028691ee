// Package tcp runs a node of a toy system in a real process: the same node.Machine
// that the simulator runs, with a real clock, a real disk and TCP connections to its
// peers and clients.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// # The loop
//
// All callbacks of a node run on one goroutine, one after the other, so they never
// overlap. The machine never waits: messages go into bounded queues that other
// goroutines empty, and changes of the disk go into a journal. Whatever comes back (an
// answer, a timer, a completed fsync) is posted to the loop.
//
// # Connections
//
// A node has one connection to each peer. It is opened when it is first needed, and
// again after it breaks, with growing pauses. Several requests can be open on it at the
// same time; answers are matched by their correlation ids. As in TCP itself, a peer that
// is cut off is only silent. If a request has waited for as long as its sender allows,
// and nothing else arrived in that time, the connection is closed, and all other
// requests on it end with node.ErrReset.
//
// Clients that are not peers are served one request at a time, as by Kafka's brokers, so
// answers always come in the order of the requests. The cost of a connection is limited:
// the size of a frame, the time from its first byte to its last, the number of
// connections, and the answers that wait for a client that does not read them.
//
// # Disk
//
// A disk is one journal of checksummed records. As package node promises, a crash keeps
// a prefix of what was written, across all logs and files.
package tcp
