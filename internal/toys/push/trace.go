package push

// The events that nodes of this package trace. Key is always the partition, Peer the other
// node, and ID the push. Version is the version of the partition's state node, unless the
// table says otherwise.
//
//	node        event             when                                           fields
//	controller  elected           it was elected                                 Epoch = controller epoch, Version = version of /controller_epoch
//	controller  snapshot-read     it read a partition's state during failover    Key Leader Epoch Version
//	controller  store-write       the store acknowledged a state                 Key Leader Epoch Version; Why = reason for the change
//	controller  store-delete      the store deleted a partition                  Key; Leader = protocol.Deleted
//	controller  store-refused     the store refused a state                      Key Leader Epoch Version (requested); Why
//	controller  push-queued       a push was added to a broker's queue           Peer ID Key Leader Epoch Version, one event per partition; Why = kind
//	controller  push-sent         it was sent, at each attempt                   Peer ID; Why = kind, "(again)" if repeated
//	controller  push-unanswered   an attempt failed or timed out                 Peer ID; Why = kind and error
//	controller  push-answered     the broker answered                            Peer ID; Why = kind and error code, if any
//	controller  push-dropped      it was given up, or its queue was dropped      Peer ID Key Leader Epoch Version; Why
//	controller  resigned          it is no longer active                         Epoch = controller epoch; Why
//	both        started           it booted
//	broker      registered        the store acknowledged its registration        Version = broker epoch
//	broker      session-lost      its session expired; it continues to serve     Version = broker epoch
//	broker      push-received     a push arrived                                 Peer ID; Epoch = controller epoch; Why = kind
//	broker      push-applied      it applied a partition of a push               Peer ID Key Leader Epoch Version; Why = kind
//	broker      push-refused      it refused a push, or a partition of it        Peer ID Key? Leader Epoch Version; Why
//	broker      isr-write         DirectISR: the store acknowledged its ISR      Key Leader Epoch Version
//	broker      epoch-mismatch    it served a request with another leader epoch  Key Epoch (its own); Version = the request's
//	broker      truncated         it truncated its log as a follower             Key Epoch; Version = new end of the log
const (
	TraceStarted        = "started"
	TraceElected        = "elected"
	TraceSnapshotRead   = "snapshot-read"
	TraceStoreWrite     = "store-write"
	TraceStoreDelete    = "store-delete"
	TraceStoreRefused   = "store-refused"
	TracePushQueued     = "push-queued"
	TracePushSent       = "push-sent"
	TracePushUnanswered = "push-unanswered"
	TracePushAnswered   = "push-answered"
	TracePushDropped    = "push-dropped"
	TraceResigned       = "resigned"
	TraceRegistered     = "registered"
	TraceSessionLost    = "session-lost"
	TracePushReceived   = "push-received"
	TracePushApplied    = "push-applied"
	TracePushRefused    = "push-refused"
	TraceISRWrite       = "isr-write"
	TraceEpochMismatch  = "epoch-mismatch"
	TraceTruncated      = "truncated"
)

// The reasons why a broker refuses a push.
const (
	WhyStaleControllerEpoch = "stale controller epoch"
	WhyStaleBrokerEpoch     = "stale broker epoch"
	WhyStaleLeaderEpoch     = "stale leader epoch"
	WhySameLeaderEpoch      = "same leader epoch"
	WhyStalePartitionEpoch  = "stale partition epoch"
	WhyLeaderNotAlive       = "leader not alive in the broker's own cache, answered NONE"
)

// The kinds of push, as written in Why.
const (
	kindLeaderAndISR   = "LeaderAndIsr"
	kindUpdateMetadata = "UpdateMetadata"
	kindStopReplica    = "StopReplica"
)
