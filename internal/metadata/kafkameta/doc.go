// Package kafkameta compares the copies of a Kafka cluster's metadata. It sends no requests and has no clock.
//
// A copy is what one place holds: ZooKeeper, the metadata log of KRaft, a controller or a broker. An item is one
// thing that a copy has a value for, such as the ISR of a partition. [Compare] takes an [Observation] of some
// copies, and returns a [Difference] for each item on which they disagree. A copy may be partial. An item
// is compared only among the copies that have a value for it.
//
// Copies are never read at the same instant, so a difference alone proves little. Its [Class] is
//
//   - lag, if there is evidence that a copy holds an earlier value: an older leader epoch, or a value that the log once had;
//   - divergent, if no delay can explain it: two leaders in one leader epoch, or a value that the log never had
//     at or after the offset that the copy has reached;
//   - undecided otherwise.
//
// A [Tracker] follows differences over several observations, and confirms the differences that last
// longer than Kafka needs to pass on a change. An undecided difference then becomes divergent. At the
// end of a run, lasting lag does too, and the result is kept as a [Settled]. The logs and roles
// of the brokers ([Replicas]) are compared with the assignment in the same way. A [Result] also lists
// the checks that were owed and stayed unknown, and [Causes] groups the differences by their defect.
//
// # What may differ in a healthy cluster
//
// These rules follow the source of Kafka 3.9 and 4.3. The classes named are Kafka's.
//
//   - Replicas and ISRs are compared as sets, because their order is not kept everywhere.
//   - A broker names no leader if the leader is not in its list of brokers (ZkMetadataCache.getPartitionMetadata).
//   - A broker lists other brokers only with the listener through which it was asked, and leaves out
//     the brokers that lack this listener.
//   - During a migration, brokers that still use ZooKeeper list fenced brokers too (MigrationControllerChannelContext).
//   - Brokers of KRaft name a random broker as the controller, so the controller is not compared.
//   - Before inter-broker protocol 2.7, a leader writes ISR changes to ZooKeeper itself, and tells the controller
//     up to a minute later (ZkAlterPartitionManager).
//   - Brokers drop a topic when its deletion begins, and ZooKeeper keeps it until all replicas are gone. Callers
//     leave out such topics with [Observation].Includes.
//   - During a migration, the controller writes the znodes of a batch one by one, and then the batch's offset
//     to /migration (KRaftMigrationDriver). So that offset is only a lower bound of what ZooKeeper has.
package kafkameta
