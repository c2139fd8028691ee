package kafka

import (
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// These assertions list the optional interfaces that each type implements. A run discovers them by
// type assertion, so a method with a wrong signature would otherwise turn a feature off silently.
//
// The types are:
//
//   - System: the settings for a Kafka that the run starts itself.
//   - Cluster: the running Kafka that System has started.
//   - Existing: the settings for connecting to the user's Kafka.
//   - existing: the user's Kafka, reached at addresses that the user gave.
//   - adopted: the user's Kafka in containers or pods, which faults can hit.
//   - adoptedQuorum: an adopted Kafka that uses KRaft.
//   - logs: the topic that a run's clients use.
//   - ownTopic: that topic in the user's Kafka, which the run creates and deletes.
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

	_ systems.Brokers       = (*Cluster)(nil)
	_ systems.Warner        = (*Cluster)(nil)
	_ systems.Governed      = (*Cluster)(nil)
	_ systems.CatchingUp    = (*Cluster)(nil)
	_ systems.Dependent     = (*Cluster)(nil)
	_ systems.Logged        = (*Cluster)(nil)
	_ systems.Machines      = (*Cluster)(nil)
	_ systems.Messaging     = (*Cluster)(nil)
	_ systems.PushCounting  = (*Cluster)(nil)
	_ systems.Pushing       = (*Cluster)(nil)
	_ systems.Reigning      = (*Cluster)(nil)
	_ systems.Reconfiguring = (*Cluster)(nil)
	_ systems.Upgrading     = (*Cluster)(nil)
	_ systems.Specialized   = (*Cluster)(nil)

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
