package kafkameta

import "slices"

// The tests in cmd/internal/migrationtest apply the remedies of this file to real clusters. Add none without such a test.

// RemedyForZooKeeperInMigration applies whenever ZooKeeper does not follow the metadata log.
const RemedyForZooKeeperInMigration = "Check that the KRaft controllers have a leader, and that it reaches ZooKeeper. Then restart it: " +
	"its successor writes everything to ZooKeeper again. Do not roll back before ZooKeeper agrees with the log."

// RemedyForAllBrokersBehindLog applies if no broker follows the metadata log.
const RemedyForAllBrokersBehindLog = "Check that the brokers reach the active controller. During a migration, also check that the controller " +
	"reaches ZooKeeper: it tells ZooKeeper brokers of a change only after it has written the change there."

// RemedyForStrayLog applies if a broker has a log that is not assigned to it.
const RemedyForStrayLog = "Stop the broker, delete the folder of the partition in its log.dirs, and start it again."

// The other remedies.
const (
	remedyForMissingTopicID = "Write the brokers' id back into the field topic_id of /brokers/topics/TOPIC before the controller changes. " +
		"The next controller would make a new id, and the brokers would refuse the topic. " +
		"Admin tools older than Kafka 2.8 remove the id when they write to ZooKeeper."
	remedyForOtherTopicID = "With ZooKeeper, stop each broker that has the other id in turn, delete partition.metadata in its folders of this " +
		"topic, and start it again. If the topic was deleted and created again, delete those whole folders instead. " +
		"With KRaft, a broker needs that file: search its server.log for the topic's name."
	remedyForAllBrokersBehindZooKeeper = "The controller has not passed on what ZooKeeper has, or somebody edited a znode. If ZooKeeper is right, " +
		"restart the active controller: its successor reads ZooKeeper again and tells all brokers."
	remedyForSomeBrokers = "Check that the broker that differs reaches the controller. If it does, restart that broker."
	remedyForOtherLog    = "The broker that differs has kept other records than the controllers have, and a restart does not replace them. " +
		"Stop it, delete its folder __cluster_metadata-0, and start it again. It then drops the replicas that the controllers do not know. " +
		"Never do that on a node that is also a controller."
	remedyForOtherController = "No remedy is known. This controller has lost its log, or leads another quorum than the brokers followed. " +
		"Delete nothing on the brokers, and search the controller's log for RaftManager."
	remedyForActingLeader = "Restart the broker that has the wrong role. Until then, a deposed leader accepts messages with acks=1 that no consumer sees."
	remedyForMissingLog   = "No remedy is known. Search the broker's server.log and state-change.log for the name of the partition."
	remedyForShortISR     = "Check that the broker that is out of sync reaches the leader. If it does, search its server.log for ReplicaFetcher, " +
		"and the leader's server.log for the name of the partition."
)

// Remedies returns what is usually done about some differences, each remedy once.
func Remedies(differences []Difference) (remedies []string) {
	// If a broker's metadata is wrong, the remedy for that also ends what the broker does wrong.
	misinformed := map[Source]bool{}
	for _, d := range differences {
		for _, source := range d.Differing {
			misinformed[source] = misinformed[source] || !d.Item.Field.isOfReplica()
		}
	}
	for _, d := range bySeriousness(differences) {
		isConsequence := d.Item.Field == FieldActingLeader && !slices.ContainsFunc(d.Differing, func(s Source) bool { return !misinformed[s] })
		remedy := d.usualRemedy()
		if remedy != "" && !isConsequence && !slices.Contains(remedies, remedy) {
			remedies = append(remedies, remedy)
		}
	}
	return remedies
}

// usualRemedy returns "" if there is no usual remedy, as for two servers of ZooKeeper that disagree.
func (d *Difference) usualRemedy() string {
	brokers := 0
	agreeingBrokers := 0
	lacksID := false
	for _, cell := range d.Cells {
		lacksID = lacksID || (d.Item.Field == FieldTopicID && cell.Value == NoTopicID)
		if cell.Source.Kind == Broker {
			brokers++
		}
		if cell.Source.Kind == Broker && !slices.Contains(d.Differing, cell.Source) {
			agreeingBrokers++
		}
	}
	differs := func(kind Kind) bool {
		return slices.ContainsFunc(d.Differing, func(s Source) bool { return s.Kind == kind })
	}
	allBrokersDiffer := brokers > 0 && agreeingBrokers == 0
	switch {
	case d.HasOtherLog && allBrokersDiffer:
		return remedyForOtherController
	case d.HasOtherLog:
		return remedyForOtherLog
	case d.Item.Field == FieldActingLeader:
		return remedyForActingLeader
	case d.Item.Field == FieldReplicaLog && d.ValueIn(d.Differing[0]) == Exists:
		return RemedyForStrayLog
	case d.Item.Field == FieldReplicaLog:
		return remedyForMissingLog
	case d.Item.Field == FieldShortISR:
		return remedyForShortISR
	case d.Reference.Kind == MetadataLog && differs(ZooKeeper):
		return RemedyForZooKeeperInMigration
	case lacksID:
		return remedyForMissingTopicID
	case d.Item.Field == FieldReplicaTopicID, d.Item.Field == FieldTopicID && d.Class != Lag:
		return remedyForOtherTopicID
	case allBrokersDiffer && d.Reference.Kind == MetadataLog:
		return RemedyForAllBrokersBehindLog
	case allBrokersDiffer && d.Reference.Kind != Broker:
		return remedyForAllBrokersBehindZooKeeper
	case differs(Broker):
		return remedyForSomeBrokers
	}
	return ""
}
