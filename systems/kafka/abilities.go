package kafka

import (
	"github.com/stalemate-io/stalemate/internal/kafkameta"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// These assertions list the optional interfaces that each type implements. A run discovers them by
// type assertion, so a method with a wrong signature would otherwise turn a feature off silently.
//
// System starts a Kafka of its own, and Cluster is the result. Existing connects to the user's
// Kafka. Its result is existing if the user gave addresses, and adopted (with KRaft, adoptedQuorum)
// if the user gave containers or pods. logs and ownTopic are the topic that a run's clients use.
var (
	_ systems.Adopting = (*Existing)(nil)
	_ systems.Marked   = (*Existing)(nil)

	_ systems.Equipped   = (*System)(nil)
	_ systems.Installing = (*System)(nil)
	_ systems.Leaving    = (*System)(nil)
	_ systems.Phrasing   = (*System)(nil)
	_ systems.Phrasing   = (*Existing)(nil)
	_ systems.Logging    = (*System)(nil)
	_ systems.Versioned  = (*System)(nil)
	_ nemesis.Faulting   = (*System)(nil)

	_ systems.Brokers      = (*Cluster)(nil)
	_ systems.Warner       = (*Cluster)(nil)
	_ systems.Governed     = (*Cluster)(nil)
	_ systems.CatchingUp   = (*Cluster)(nil)
	_ systems.Dependent    = (*Cluster)(nil)
	_ systems.Logged       = (*Cluster)(nil)
	_ systems.Machines     = (*Cluster)(nil)
	_ systems.Messaging    = (*Cluster)(nil)
	_ systems.PushCounting = (*Cluster)(nil)
	_ systems.Pushing      = (*Cluster)(nil)
	_ systems.Reigning     = (*Cluster)(nil)
	_ systems.Specialized  = (*Cluster)(nil)

	_ systems.Aliased      = (*adopted)(nil)
	_ systems.Governed     = (*adopted)(nil)
	_ systems.Brokers      = (*adopted)(nil)
	_ systems.CatchingUp   = (*adopted)(nil)
	_ systems.Messaging    = (*adopted)(nil)
	_ systems.PushCounting = (*adopted)(nil)
	_ systems.Pushing      = (*adopted)(nil)
	_ systems.Remarking    = (*adopted)(nil)
	_ systems.Removable    = (*adopted)(nil)
	_ systems.Specialized  = (*adopted)(nil)
	_ systems.Tidy         = (*adopted)(nil)

	_ systems.Reigning = (*adoptedQuorum)(nil)
	_ systems.Governed = (*adoptedQuorum)(nil)

	_ systems.Brokers    = (*existing)(nil)
	_ systems.CatchingUp = (*existing)(nil)
	_ systems.Messaging  = (*existing)(nil)
	_ systems.Remarking  = (*existing)(nil)
	_ systems.Removable  = (*existing)(nil)
	_ systems.Tidy       = (*existing)(nil)

	_ kafkameta.Cluster = (*Cluster)(nil)
	_ kafkameta.Cluster = (*existing)(nil)
	_ kafkameta.Cluster = (*adopted)(nil)
	_ kafkameta.Cluster = (*adoptedQuorum)(nil)

	_ systems.Led          = (*logs)(nil)
	_ systems.GovernedLogs = (*logs)(nil)

	_ systems.Led          = (*ownTopic)(nil)
	_ systems.GovernedLogs = (*ownTopic)(nil)
	_ systems.Remarking    = (*ownTopic)(nil)
	_ systems.Removable    = (*ownTopic)(nil)
)
