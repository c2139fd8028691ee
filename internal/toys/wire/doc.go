// Package wire encodes the messages of toy nodes in frames.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// Nodes, and clients in this program, exchange JSON behind a header like that of Kafka's
// requests (see plain.go). On the same port, all other clients are served Kafka's
// protocol: kcat -L shows what a toy broker believes.
//
// # Kafka clients
//
// The answers to Metadata, DescribeCluster and ApiVersions contain what the node itself
// believes. In ApiVersions, FinalizedFeaturesEpoch is the metadata offset that the node
// has applied, as in Kafka's brokers, and shows how far behind they are. The active
// controller, as far as the node knows it, is listed among the brokers, so that clients
// can find it: only it accepts ElectLeaders and AlterPartitionReassignments.
// DescribeQuorum is answered by the leader of the metadata log; other nodes name the
// leader. Produce, Fetch and ListOffsets support records without keys whose values are
// decimal numbers. Machines that serve Kafka clients have to be wrapped by ForClients,
// which splits requests about many partitions.
//
// Broker bN has number N and controller cN number 3000+N. Unsupported requests are
// answered with UNSUPPORTED_VERSION if the response has a field for an error. Otherwise
// the connection is closed, as Kafka does it.
//
// # Untrusted input
//
// Lengths in messages are not trusted. A list that claims to have more entries than there
// are bytes is rejected. Other lists are allocated in full, so large requests are decoded
// one at a time.
package wire
