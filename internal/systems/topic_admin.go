package systems

import "context"

// TopicAdmin changes the topics of a run, and no others. These are the topic of the clients, and some idle topics.
//
// An idle topic is one that no client uses. Only idle topics are deleted, because a history cannot tell a
// topic that was deleted on purpose from one that lost its data. What becomes of them shows when the copies of the
// metadata are compared at the end of the run.
//
// The cluster may have no controller for a while, so each method tries again until its context is over. It
// gives up at once only with a DeniedError.
type TopicAdmin interface {
	// Prepare creates the idle topics, and waits until all brokers know them.
	Prepare(ctx context.Context) error
	// DeleteIdleTopics returns once the controller has accepted the deletion. CreateIdleTopics creates the topics
	// again, under the same names and with another number of partitions. Between the two, another deletion fails.
	DeleteIdleTopics(ctx context.Context) error
	CreateIdleTopics(ctx context.Context) error
	// MoveReplicas starts reassignments that move the replicas off a broker. If no other broker can take a replica,
	// the partition has one replica fewer until restore is called. restore is never nil.
	MoveReplicas(ctx context.Context, broker string) (restore func(context.Context) error, err error)
	// MoveReplicasAndCancel starts reassignments that move the replicas off a broker, and cancels them at once.
	MoveReplicasAndCancel(ctx context.Context, broker string) error
}
