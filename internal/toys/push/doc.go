// Package push is a small version of the control plane that Apache Kafka had with
// ZooKeeper. A controller decides, writes its decision to a coordination service, and
// then pushes it, request by request, into the caches of the brokers. In this design two
// brokers can contradict each other, because the decision and each of its copies are
// updated separately, and nothing orders the copies.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// # The parts
//
// A [Controller] becomes active by creating the ephemeral node /controller and
// incrementing /controller_epoch in one transaction. It reads everything into memory and
// tells the brokers. From then on it handles events one at a time: brokers that start and
// stop, leaders that request another in-sync set (ISR), and operators who request
// elections and reassignments. Each election is a conditional write to the partition's
// state node. Only then is it pushed: first every LeaderAndIsr, then every
// UpdateMetadata, then every StopReplica, into one queue per broker, which is kept only
// in memory.
//
// A [Broker] has two stores, which can disagree for any length of time: its roles (from
// LeaderAndIsr), which decide about produce and fetch, and a cache of who leads each
// partition (from UpdateMetadata), which answers clients.
//
// # What orders the requests
//
// LeaderAndIsr contains the leader epoch, and a broker rejects an older one.
// UpdateMetadata is applied on arrival: the last one wins, and no epoch or version is
// compared. The controller epoch fences a deposed controller once the broker has heard
// from its successor, but it does not order the requests of one controller. So a lost,
// late or repeated UpdateMetadata leaves a cache wrong until that partition is pushed
// again.
//
// # The guards
//
// Kafka added its protections after incidents, one at a time. Each is a switch in
// [Guards]. All are on by default, as in Kafka 3.x, and can be switched off to show what
// they prevent.
//
// # What the guards do not prevent
//
// If every broker receives the pushes of a controller in order, and each new controller
// repeats the whole state, a cache can be late but not wrong: the queues provide the
// order. If this order is broken, brokers contradict each other, and nothing in the
// design detects it:
//
//   - A push that arrives after its own repetition resets a cache to an old state for
//     good, or makes two brokers see the changes of two partitions in opposite orders.
//   - A LeaderAndIsr that arrives after its replica was deleted finds no leader epoch to
//     compare with. The replica returns as leader with an empty log, beside the real
//     leader, and may empty the logs of its followers.
//   - A change that was written but not pushed is unknown to all brokers until the next
//     controller is elected.
//   - A leader that is cut off is considered dead. It is not told anything, and continues
//     beside its successor.
//   - If a queue is dropped with a StopReplica in it, a broker keeps a role that it no
//     longer has in the assignment.
//   - A broker that is not live while a topic is deleted lists the topic for good: it is
//     not told of the deletion, and later pushes only add and change partitions. If a
//     topic of the same name is created, that broker reports the old number of partitions.
//
// The scenarios in testdata show each of these; go test runs them.
//
// # What the model adds to Kafka
//
// The path leader reads the controller's memory, which Kafka's clients cannot. A leader refuses
// a produce with another leader epoch, while Kafka's request has no such field. A push times
// out after 2 s, not 30 s.
//
// # What is missing
//
// Topic ids, deletions that wait for replicas, rack awareness, log directories, listeners
// and security. A controller is a separate node and not a broker with a second role, so
// that faults can affect either alone. In /controller its number is 3000 higher than in
// its name (c1 is 3001), so that it cannot be confused with a broker.
package push
