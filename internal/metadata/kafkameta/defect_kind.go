package kafkameta

import "slices"

// defectKind tells apart the defects that differences can show. Differences of one kind on the same brokers are one finding.
type defectKind uint8

const (
	otherDefect defectKind = iota
	oldCoordinators
	unappliedConfig
	ignoredConfig
	configOnSomeBrokers
	failedCoordinator
	loadingCoordinator
	tie
	controllerHasOtherLog
	brokerHasOtherLog
	wrongRole
	strayLog
	missingLog
	outOfSyncReplica
	zooKeeperBehindLog
	staleSetting
	missingTopicID
	otherTopicID
	allBrokersBehindLog
	allBrokersBehindZooKeeper
	someBrokersDiffer
)

// These explanations also fit findings that are no differences.
const (
	StrayLogExplanation      = "If the metadata was ever restored, that log may be the only copy of its messages."
	DeposedLeaderExplanation = "A deposed leader accepts messages with acks=1 that no consumer sees."
)

// explanations say what is known of the cause of a defect, or of its danger. They advise no change: see remedy.go.
var explanations = map[defectKind]string{
	oldCoordinators: "Partitions were added to an internal topic, and brokers count those only when they start (KAFKA-14418). " +
		"A restart moves groups and transactions to partitions that have neither their offsets nor their state.",
	unappliedConfig: "The broker's server.log says under DynamicBrokerConfig why it refused the value. " +
		"One known cause is a value too far from the static one (KAFKA-20890).",
	ignoredConfig: "A broker ignores a stored value that is invalid or not dynamic in its version of Kafka, as happens after an upgrade. " +
		"It uses its static value or the default, and its server.log says why under DynamicBrokerConfig.",
	configOnSomeBrokers: "A broker has missed a change, or ignores a stored value that its version of Kafka no longer accepts. " +
		"ZooKeeper or the metadata log would show which.",
	failedCoordinator: "Clients whose group or transactional id belongs to that partition cannot join or commit. " +
		"The broker's server.log says why it has not loaded the partition. Known causes are an unreadable record and KAFKA-19862.",
	loadingCoordinator: "Clients whose group or transactional id belongs to that partition cannot join or commit until it is loaded. " +
		"That takes long if the partition is large, as when the log cleaner has stopped.",
	tie:                   "The cause is unknown, because nothing shows which broker is right. ZooKeeper or the metadata log would show that.",
	controllerHasOtherLog: "This controller has lost its log, or leads another quorum than the brokers followed. The brokers may have the only copy of that metadata.",
	brokerHasOtherLog:     "The broker has kept other records in its __cluster_metadata-0 than the controllers have, and a restart does not replace them.",
	wrongRole:             DeposedLeaderExplanation,
	strayLog:              StrayLogExplanation,
	zooKeeperBehindLog:    "A rollback would lose what ZooKeeper lacks.",
	staleSetting:          "A config or an ACL that is set applies on all brokers, so setting a stale one again can delete messages or open access.",
	missingTopicID: "The next controller would give the topic a new id, and the brokers would refuse it. " +
		"Admin tools older than Kafka 2.8 remove the id when they write to ZooKeeper.",
	allBrokersBehindLog: "The brokers may not reach the active controller. During a migration, it tells ZooKeeper brokers of a change " +
		"only after it has written the change to ZooKeeper.",
	allBrokersBehindZooKeeper: "The controller has not passed on what ZooKeeper has, or somebody edited a znode.",
}

func (d *Difference) defectKind() defectKind {
	hasValue := func(value string) bool {
		return slices.ContainsFunc(d.Cells, func(c Cell) bool { return c.Value == value })
	}
	lacksID := d.Item.Field == FieldTopicID && hasValue(NoTopicID)
	differs := func(kind Kind) bool {
		return slices.ContainsFunc(d.Differing, func(s Source) bool { return s.Kind == kind })
	}
	switch {
	case d.IsUnapplied && d.Item.Field == FieldCoordinator:
		return oldCoordinators
	case d.IsUnapplied:
		return unappliedConfig
	case d.IsIgnored:
		return ignoredConfig
	case d.Item.Field == FieldBrokerConfig && d.Reference.Kind == Broker && hasValue(Missing):
		return configOnSomeBrokers
	case d.Item.Field.IsOfCoordinators() && hasValue(string(CoordinatorLoads)):
		return loadingCoordinator
	case d.Item.Field.IsOfCoordinators() && hasValue(string(CoordinatorRefuses)):
		return failedCoordinator
	case d.isTie():
		return tie
	case d.HasOtherLog && d.allBrokersDiffer():
		return controllerHasOtherLog
	case d.HasOtherLog:
		return brokerHasOtherLog
	case d.Item.Field == FieldActingLeader:
		return wrongRole
	case d.isStrayLog():
		return strayLog
	case d.Item.Field == FieldReplicaLog:
		return missingLog
	case d.Item.Field == FieldShortISR:
		return outOfSyncReplica
	case d.Reference.Kind == MetadataLog && differs(ZooKeeper):
		return zooKeeperBehindLog
	case d.Item.Field.IsSetting():
		return staleSetting
	case lacksID:
		return missingTopicID
	case d.Item.Field == FieldReplicaTopicID, d.Item.Field == FieldTopicID && d.Class != Lag:
		return otherTopicID
	case d.allBrokersDiffer() && d.Reference.Kind == MetadataLog:
		return allBrokersBehindLog
	case d.allBrokersDiffer() && d.Reference.Kind != Broker:
		return allBrokersBehindZooKeeper
	case differs(Broker):
		return someBrokersDiffer
	}
	return otherDefect
}

func (d *Difference) isStrayLog() bool {
	return d.Item.Field == FieldReplicaLog && d.ValueIn(d.Differing[0]) == Exists
}

func (d *Difference) allBrokersDiffer() bool {
	isBroker := func(c Cell) bool { return c.Source.Kind == Broker }
	isRightBroker := func(c Cell) bool { return isBroker(c) && !slices.Contains(d.Differing, c.Source) }
	return slices.ContainsFunc(d.Cells, isBroker) && !slices.ContainsFunc(d.Cells, isRightBroker)
}

// isTie reports whether brokers contradict each other, and neither a store, an epoch nor a majority shows which is right.
func (d *Difference) isTie() bool {
	if d.Reference.Kind != Broker || d.Class == Lag {
		return false
	}
	votes := map[string]int{}
	for _, cell := range d.Cells {
		votes[cell.Value]++
	}
	return slices.ContainsFunc(d.Differing, func(s Source) bool { return votes[d.ValueIn(s)] >= votes[d.ValueIn(d.Reference)] })
}
