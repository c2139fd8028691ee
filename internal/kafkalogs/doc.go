// Package kafkalogs reads the files that operators of Apache Kafka have after an
// incident: what brokers and controllers logged about leadership, the content of the
// metadata log and ZooKeeper, and the output of the tools. All of it becomes Facts: who
// reported, in which line, what about which partition.
//
// Most programs do not need it. Start with the command stalemate check.
//
// It understands
//
//   - state-change.log of 0.8 to 3.9: what controllers decided and sent, what
//     brokers received, cached, became and refused;
//   - controller.log and server.log of 0.8 to 4.x: who was elected controller or
//     quorum leader in which epoch, and requests that were fenced;
//   - the same files: the records that KRaft's controllers replayed, leaders
//     that could not change the ISR because their state was old, and the id of
//     the cluster;
//   - server.log: what followers fetch and truncate, when a broker starts and stops, and whether
//     it is registered;
//   - what kafka-dump-log prints with --cluster-metadata-decoder (KIP-631);
//   - what kafka-topics --describe or --list and kcat -L print, the latter also with -J;
//   - what ZooKeeper's shell prints about the znodes below /brokers: topics, the states of
//     partitions, and brokers;
//   - the errors of nodes whose topic id or cluster id differs from a peer's;
//   - what ZooKeeper and ClickHouse Keeper answer to srvr, stat and mntr, and the lines of their
//     logs about digests that do not match and clients that have seen a newer zxid.
//
// Lines of other kinds are counted by kind, so that nothing is silently dropped.
package kafkalogs
