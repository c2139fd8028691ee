package kafkameta

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// The tests in cmd/internal/migrationtest apply the remedies of this file to real clusters. Add none without such a test.
// The metadata that calls a log useless may itself be wrong, so no remedy deletes data, and a step that can lose some begins
// with a backup.

// remedy is what to do about a defect. In its text, {brokers} stands for the brokers that have the defect.
type remedy string

func (r remedy) naming(brokers []Source) string {
	names := xslices.ConvertAll(brokers, func(broker Source) string { return broker.Name })
	return strings.ReplaceAll(string(r), "{brokers}", english.List(names))
}

// RemedyForZooKeeperInMigration applies whenever ZooKeeper does not follow the metadata log.
const RemedyForZooKeeperInMigration = "Check that the KRaft controllers have a leader, and that it reaches ZooKeeper. Then restart it: " +
	"its successor writes everything to ZooKeeper again. Do not roll back before ZooKeeper agrees with the log."

// RemedyForAllBrokersBehindLog applies if no broker follows the metadata log.
const RemedyForAllBrokersBehindLog = "Check that the brokers reach the active controller. During a migration, also check that the controller " +
	"reaches ZooKeeper: it tells ZooKeeper brokers of a change only after it has written the change there."

// RemedyForStrayLog applies if a broker has a log that is not assigned to it.
const RemedyForStrayLog = "Stop the broker, move the folder of the partition from its log.dirs to a backup, and start it again. " +
	"If the metadata was ever restored, that folder may be the only copy of its messages."

// The other remedies.
const (
	remedyForMissingTopicID = "Write the brokers' id back into the field topic_id of /brokers/topics/TOPIC before the controller changes. " +
		"The next controller would make a new id, and the brokers would refuse the topic. " +
		"Admin tools older than Kafka 2.8 remove the id when they write to ZooKeeper."
	remedyForOtherTopicID = "With ZooKeeper, stop each broker that has the other id in turn, move partition.metadata from its folders of this " +
		"topic to a backup, and start it again. If the topic was deleted and created again, move those whole folders instead. " +
		"With KRaft, a broker needs that file: search its server.log for the topic's name."
	remedyForAllBrokersBehindZooKeeper = "The controller has not passed on what ZooKeeper has, or somebody edited a znode. If ZooKeeper is right, " +
		"restart the active controller: its successor reads ZooKeeper again and tells all brokers."
	remedyForSomeBrokers = "Check that the broker that differs reaches the controller. If it does, restart that broker."
	remedyForTie         = "The cause is unknown, because nothing shows which broker is right. Compare the brokers with ZooKeeper or the metadata log."
	remedyForOtherLog    = "The broker that differs has kept other records than the controllers have, and a restart does not replace them. " +
		"Stop it and back up its log.dirs, because it will drop the replicas that the controllers do not know. " +
		"Then move its folder __cluster_metadata-0 away, and start it again. Never do that on a node that is also a controller."
	remedyForOtherController = "No remedy is known. This controller has lost its log, or leads another quorum than the brokers followed. " +
		"Delete nothing on the brokers, and search the controller's log for RaftManager."
	remedyForActingLeader = "Restart the broker that has the wrong role. Until then, a deposed leader accepts messages with acks=1 that no consumer sees."
	remedyForMissingLog   = "No remedy is known. Search the broker's server.log and state-change.log for the name of the partition."
	remedyForShortISR     = "Check that the broker that is out of sync reaches the leader. If it does, search its server.log for ReplicaFetcher, " +
		"and the leader's server.log for the name of the partition."
	remedyForStaleSetting = "Write the setting again with kafka-configs.sh or kafka-acls.sh. To remove one that the store lacks, set it first. " +
		"With ZooKeeper, you can instead restart {brokers}."
	remedyForUnappliedConfig = "Search the server.log of {brokers} for DynamicBrokerConfig, which says why the value was refused. " +
		"If it is too far from the static value (KAFKA-20890), write it into server.properties too, and restart the broker."
	remedyForOldCoordinators = "Partitions were added to an internal topic, and brokers count those only when they start (KAFKA-14418). " +
		"Back up the offsets of all groups and let open transactions end, because their state does not move to the new partitions. " +
		"Then restart {brokers}."

	remedyForUnreachableLeader remedy = "Check that the other brokers reach {brokers} at its listener for brokers. " +
		"If they do, search its server.log for the name of a partition."
)

// usualRemedy returns "" if there is no usual remedy, as for two servers of ZooKeeper that disagree.
func (d *Difference) usualRemedy() remedy {
	lacksID := d.Item.Field == FieldTopicID && slices.ContainsFunc(d.Cells, func(c Cell) bool { return c.Value == NoTopicID })
	differs := func(kind Kind) bool {
		return slices.ContainsFunc(d.Differing, func(s Source) bool { return s.Kind == kind })
	}
	switch {
	case d.IsUnapplied && d.Item.Field == FieldCoordinator:
		return remedyForOldCoordinators
	case d.IsUnapplied:
		return remedyForUnappliedConfig
	case d.isTie():
		return remedyForTie
	case d.HasOtherLog && d.allBrokersDiffer():
		return remedyForOtherController
	case d.HasOtherLog:
		return remedyForOtherLog
	case d.Item.Field == FieldActingLeader:
		return remedyForActingLeader
	case d.isStrayLog():
		return RemedyForStrayLog
	case d.Item.Field == FieldReplicaLog:
		return remedyForMissingLog
	case d.Item.Field == FieldShortISR:
		return remedyForShortISR
	case d.Reference.Kind == MetadataLog && differs(ZooKeeper):
		return RemedyForZooKeeperInMigration
	case d.Item.Field.IsSetting():
		return remedyForStaleSetting
	case lacksID:
		return remedyForMissingTopicID
	case d.Item.Field == FieldReplicaTopicID, d.Item.Field == FieldTopicID && d.Class != Lag:
		return remedyForOtherTopicID
	case d.allBrokersDiffer() && d.Reference.Kind == MetadataLog:
		return RemedyForAllBrokersBehindLog
	case d.allBrokersDiffer() && d.Reference.Kind != Broker:
		return remedyForAllBrokersBehindZooKeeper
	case differs(Broker):
		return remedyForSomeBrokers
	}
	return ""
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
