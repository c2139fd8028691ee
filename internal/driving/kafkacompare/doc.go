// Package kafkacompare reads the copies of a live Kafka cluster's metadata again and again, and has package kafkameta
// compare them, for a watch and at the end of a run. It never writes.
//
// A pass reads ZooKeeper, then each broker, and then the metadata log. A full pass reads everything. Because that takes a
// while on a large cluster, it finds differences that are already gone. So the passes that follow read only what
// differed, until each difference has vanished or is confirmed.
//
//   - zookeeper.go, znodes.go and znode_settings.go read ZooKeeper.
//   - controllers.go finds the active controller of KRaft, and quorum.go reads its voters.
//   - log_fetch.go follows the metadata log, and log_records.go, log_settings.go and log_waits.go apply its records.
//   - brokers.go asks the brokers for their metadata, and broker_settings.go and coordinators.go for the rest of what they know.
//   - replicas.go and roles.go ask what they do, identity.go finds out who answers, and registrations.go finds the fenced ones.
//   - controller_probe.go asks whether the controller works, and zookeeper_probe.go whether it reaches ZooKeeper.
//     allowances.go says what the user may accept if that cannot be checked.
//   - listeners.go finds a broker that lacks a listener.
//   - reading.go puts these together, and members.go finds out which store each broker follows. phase.go decides which store
//     governs, wrong_store.go finds the brokers that follow another one, and pass.go compares the copies if there are none.
//   - coverage.go keeps the account of the checks, reasons.go says why one is unknown, and judgement.go what a pass may claim.
//   - cluster_hazards.go finds a missing or second controller, duplicates.go a second process of one broker, and
//     restored.go a store that has gone back.
//   - stuck.go and reservations.go find and describe what is stuck, and remedies.go decides when a remedy is safe.
//   - watch.go schedules the passes, and history.go reports what changes. verdict.go says how the watch ended, and present.go
//     what it knows while it runs.
//   - migration_watcher.go follows a migration from ZooKeeper to KRaft. steps.go names its next step, step_checks.go and
//     rollback_checks.go find what blocks that step, with node_configs.go and metadata_version.go, and gate.go adds it to a verdict.
//   - migration_hazards.go and rollback.go say what a rollback would lose or break.
//   - settled.go schedules the passes at the end of a run, and settled_quorum.go and settled_hangs.go add its hazards.
package kafkacompare
