package kafkacompare

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A rollback stops the KRaft controllers, and then deletes the znodes /controller and /migration. This file finds what is
// left if one of the three is forgotten, or if they are done in another order.

// The kinds of hazards that a rollback can leave.
const (
	// AbandonedQuorum means that KRaft controllers still have the log of a migration that was rolled back in ZooKeeper.
	AbandonedQuorum HazardKind = "abandoned-quorum"
	// ControllerLeftover means that the znode /controller names a KRaft controller that is gone, so no broker can become the controller.
	ControllerLeftover HazardKind = "controller-leftover"
	// MigrationLeftover means that the znode /migration has survived a rollback, so the next attempt would empty ZooKeeper.
	MigrationLeftover HazardKind = "migration-leftover"
	// MigrationZnodeMissing means that /controller or /migration was deleted or reset while the KRaft controllers govern the cluster.
	MigrationZnodeMissing HazardKind = "migration-znode-missing"
)

func (v *migrationView) findAbandonedQuorum() *problem {
	if v.log == nil || v.log.migration != migrating || !v.phase.isGovernedByZooKeeper() {
		return nil
	}
	name := controllerName(v.activeController.leader)
	hazard := Hazard{
		Kind: AbandonedQuorum, Nodes: []string{name},
		Text: name + " runs with the log of a migration that was rolled back in ZooKeeper; move no broker to it",
		Explanation: "It was not stopped before the znodes were deleted, or was started again with its old data. Its log lacks all later changes. " +
			"It will not copy them, and while /migration has an offset it can take over again and undo them. A new attempt needs controllers that are formatted again.",
	}
	return &problem{Hazard: hazard, urgency: alarmsAtOnce}
}

func (v *migrationView) findControllerLeftover() *problem {
	z := v.zooKeeper
	if z == nil || !z.isClaimedByKRaft() || v.members.hasMode(kafkameta.ModeKRaft) {
		return nil
	}
	var evidence string
	switch {
	case v.log == nil && v.migrationMoves: // a controller that the user has not named is active
		return nil
	case v.controllers.areAllAbsent():
		evidence = "nothing listens at the controllers' addresses"
	case v.hasNewerControllers():
		evidence = "the present controllers have not claimed it"
	case v.log == nil && !z.hasMigration:
		evidence = "/migration is gone"
	case v.log == nil && v.members.hasMode(kafkameta.ModeZooKeeper):
		evidence = "nothing writes to /migration, and " + v.members.inMode(kafkameta.ModeZooKeeper).with("has", "have") + " left the migration"
	default:
		return nil
	}
	hazard := Hazard{
		Kind: ControllerLeftover, ExplainsDifferences: true,
		Text: fmt.Sprintf("there is no active controller: /controller still names the KRaft controller %d, but %s", z.controller, evidence),
		Explanation: "That znode does not expire, and no broker can become the controller while it exists. " +
			"Either the controllers are down, or a rollback has not deleted it yet.",
	}
	return &problem{Hazard: hazard, urgency: alarmsIfLasting}
}

// hasNewerControllers reports whether /controller was claimed by other controllers than those whose log was read. A
// controller also claims it while it copies the metadata, but then in its own epoch.
func (v *migrationView) hasNewerControllers() bool {
	if v.log == nil || v.log.migration == migrating {
		return false
	}
	return v.zooKeeper.kraftEpoch != v.activeController.epoch || v.zooKeeper.isCopiedToLog()
}

func (v *migrationView) findMigrationLeftover() *problem {
	if v.zooKeeper == nil || !v.zooKeeper.isCopiedToLog() || !v.phase.isGovernedByZooKeeper() {
		return nil
	}
	text := fmt.Sprintf("/migration is left over from an earlier migration, with offset %d; "+
		"a new KRaft controller would skip the copy, and overwrite ZooKeeper with its empty metadata", v.zooKeeper.migrationOffset)
	found := &problem{Hazard: Hazard{Kind: MigrationLeftover, Text: text}, urgency: alarmsIfLasting}
	if v.log != nil { // the next attempt has begun
		found.urgency = alarmsAtOnce
	}
	return found
}

func (v *migrationView) findMissingMigrationZnode() *problem {
	z := v.zooKeeper
	if z == nil || !v.phase.writesToBoth() {
		return nil
	}
	// Without the log, a cluster that has only KRaft brokers may be finalized.
	isMigrating := v.log != nil || (v.members.hasMode(kafkameta.ModeKRaft) && v.members.hasZooKeeperBroker())
	var finding string
	switch {
	case !isMigrating:
		return nil
	case !z.isCopiedToLog():
		finding = "/migration was deleted or reset"
	case !z.isClaimedByKRaft():
		finding = "/controller was deleted"
	default:
		return nil
	}
	hazard := Hazard{
		Kind: MigrationZnodeMissing, ExplainsDifferences: true,
		Text:        finding + " while the KRaft controllers govern the cluster, so they can no longer write to ZooKeeper",
		Explanation: "A rollback deletes the znodes only after all brokers use ZooKeeper again, and all controllers are stopped.",
	}
	// The log has the end of the copy a moment before /migration does.
	return &problem{Hazard: hazard, urgency: alarmsIfLasting, patience: retryTimeout}
}

// hasLeftoverZnode may be called only while ZooKeeper governs the cluster.
func (v *migrationView) hasLeftoverZnode() bool {
	return v.zooKeeper != nil && (v.zooKeeper.isCopiedToLog() || v.zooKeeper.isClaimedByKRaft())
}

// areAllAbsent reports whether the user has named controllers, and nothing listens at any of their addresses.
func (views controllerViews) areAllAbsent() bool {
	return len(views) > 0 && !slices.ContainsFunc(views, func(view controllerView) bool { return !isRefused(view.err) })
}
