package kafkameta

// This file has what a result says about a migration from ZooKeeper to KRaft. Package kafkacompare finds it out.

// BrokerMode says how a broker gets its metadata.
type BrokerMode string

// The modes, in the order of a migration.
const (
	ModeZooKeeper BrokerMode = "zookeeper" // The broker uses ZooKeeper, and knows nothing of a migration.
	ModeMigrating BrokerMode = "migrating" // The broker uses ZooKeeper, and has zookeeper.metadata.migration.enable=true.
	ModeKRaft     BrokerMode = "kraft"     // The broker follows a metadata log.
	ModeUnknown   BrokerMode = "unknown"   // The broker did not answer, or its answer does not show its mode.
)

// Description returns the mode as a table shows it.
func (m BrokerMode) Description() string {
	return map[BrokerMode]string{ModeZooKeeper: "ZooKeeper", ModeMigrating: "ZooKeeper, migration enabled", ModeKRaft: "KRaft", ModeUnknown: "unknown"}[m]
}

// Membership says what ZooKeeper or the metadata log knows of a broker.
type Membership string

// The memberships.
const (
	Registered    Membership = "registered"     // The store counts the broker as alive.
	Fenced        Membership = "fenced"         // The metadata log has the broker, but does not count it as alive.
	NotRegistered Membership = "not registered" // The store has no registration of the broker.
)

// BrokerStatus is one broker during a migration.
type BrokerStatus struct {
	Name      string     `json:"name"` // The broker, as in "broker 1". It is named by its address if its id is not known.
	Mode      BrokerMode `json:"mode"`
	ZooKeeper Membership `json:"zookeeper,omitempty"`    // It is absent if ZooKeeper was not read.
	Log       Membership `json:"metadata_log,omitempty"` // It is absent if the metadata log was not read.
}

// StepKind is a step of Kafka's guide to the migration.
type StepKind string

// The steps forward, in their order, and then the steps of a rollback.
const (
	StartControllers StepKind = "start-controllers" // Format and start the KRaft controllers, with the migration enabled.
	EnableMigration  StepKind = "enable-migration"  // Restart a broker with the migration enabled.
	AwaitCopy        StepKind = "await-copy"        // Wait until the controller has copied the metadata. This is never a pass.
	MoveBroker       StepKind = "move-broker"       // Restart a broker as a KRaft broker.
	Finalize         StepKind = "finalize"          // Restart a controller without the migration.
	RetireZooKeeper  StepKind = "retire-zookeeper"  // Shut down ZooKeeper.

	RestoreController StepKind = "restore-controller" // Restart a controller with the migration enabled again, before it finalizes the migration.
	ReturnBroker      StepKind = "return-broker"      // Restart a KRaft broker with ZooKeeper, and with the migration enabled.
	StopControllers   StepKind = "stop-controllers"   // Stop the KRaft controllers for good.
	DeleteZnodes      StepKind = "delete-znodes"      // Delete /controller and /migration.
	DisableMigration  StepKind = "disable-migration"  // Restart a broker without the settings of the migration.
)

// Step is a step of a migration or of its rollback.
type Step struct {
	Kind StepKind `json:"kind"`
	Node string   `json:"node,omitempty"` // The node to restart, as in "broker 2".
	Text string   `json:"text"`           // What to do, in words.
}
