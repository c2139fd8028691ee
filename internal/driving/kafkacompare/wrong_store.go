package kafkacompare

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file finds brokers that follow another store than the one that governs the cluster, and controllers that have begun a
// cluster of their own. No delay explains that, and a comparison with the wrong store would blame healthy brokers.

// The kinds of hazards that say which store is followed.
const (
	// EmptyController means that the KRaft controllers have begun an empty cluster, while the brokers use ZooKeeper.
	EmptyController HazardKind = "empty-controller"
	// WrongStore means that a broker follows a store that does not govern the cluster, such as ZooKeeper after the migration was finalized.
	WrongStore HazardKind = "wrong-store"
	// SeveralStores means that two stores or two quorums each have brokers, and nothing shows which of them governs.
	SeveralStores HazardKind = "several-stores"
)

const (
	emptyControllerExplanation = "A broker that moved to it would lose all its topics. The brokers and ZooKeeper are not at fault. " +
		"A controller does this if it first starts without " + migrationFlag + "=true, or runs Kafka 4. " +
		"Adding the flag later does not help: a migration needs controllers that are formatted again."
	strayLogsExplanation = "Move no further broker. A KRaft broker renames the logs of topics that its controller does not know to *-stray, " +
		"so keep those folders, and keep ZooKeeper."
	splitExplanation = "Each side elects its own leaders, so clients may write to two leaders of one partition."
)

// hasEmptyController reports whether the log began without ZooKeeper's metadata, although the cluster has it there.
func (v *migrationView) hasEmptyController() bool {
	return v.log != nil && v.log.isOfNewCluster() && v.phase == PhaseZooKeeper
}

func (v *migrationView) findEmptyController() *problem {
	if !v.hasEmptyController() || v.members.hasMode(kafkameta.ModeKRaft) {
		return nil
	}
	name := controllerName(v.activeController.leader)
	text := name + " has begun an empty KRaft cluster, and will never copy the metadata from ZooKeeper; move no broker to it"
	hazard := Hazard{Kind: EmptyController, Text: text, Nodes: []string{name}, Explanation: emptyControllerExplanation}
	return &problem{Hazard: hazard, urgency: alarmsAtOnce}
}

// findWrongStore returns the one problem that explains why the brokers do not all follow the governing store.
func (v *migrationView) findWrongStore() *problem {
	for _, find := range []func() *Hazard{v.findStrayKRaftBrokers, v.findStrayZooKeeperBrokers, v.findOtherQuorum, v.findSplit} {
		if hazard := find(); hazard != nil {
			hazard.ExplainsDifferences = true
			return &problem{Hazard: *hazard, urgency: alarmsAtOnce, stopsComparison: true}
		}
	}
	return nil
}

func wrongStoreHazard(strays members, text, explanation string) *Hazard {
	return &Hazard{Kind: WrongStore, Text: text, Nodes: strays.names(), Explanation: explanation}
}

func (v *migrationView) findStrayKRaftBrokers() *Hazard {
	strays := v.members.inMode(kafkameta.ModeKRaft)
	if len(strays) == 0 || !v.phase.isGovernedByZooKeeper() {
		return nil
	}
	if v.hasEmptyController() {
		text := fmt.Sprintf("%s %s, which has begun an empty KRaft cluster without the metadata in ZooKeeper",
			strays.with("follows", "follow"), controllerName(v.activeController.leader))
		return wrongStoreHazard(strays, text, strayLogsExplanation)
	}
	if !v.members.hasZooKeeperBroker() {
		text := strays.with("uses", "use") + " KRaft, but no migration has copied the metadata from ZooKeeper to the present controllers, or its znodes were deleted"
		return wrongStoreHazard(strays, text, strayLogsExplanation)
	}
	text := strays.with("uses", "use") + " KRaft, but ZooKeeper governs the cluster"
	return wrongStoreHazard(strays, text, "Either a rollback has left KRaft brokers behind, or their controllers never copied the metadata. "+splitExplanation)
}

func (v *migrationView) findStrayZooKeeperBrokers() *Hazard {
	const effect = "No controller sends metadata to such a broker, so it serves old leaders or none."
	if strays := v.members.where(member.usesZooKeeper); len(strays) > 0 && v.phase == PhaseFinalized {
		text := strays.with("still uses", "still use") + " ZooKeeper, but the migration is finalized"
		return wrongStoreHazard(strays, text, effect+" A controller finalizes the migration as soon as it leads without "+migrationFlag+"=true, and that cannot be undone.")
	}
	strays := v.members.inMode(kafkameta.ModeZooKeeper)
	hasStore := v.zooKeeper != nil || v.log != nil
	// Without a KRaft broker or a log, nothing shows that the KRaft controller still exists. findControllerLeftover has that case.
	hasKRaftController := v.log != nil || v.members.hasMode(kafkameta.ModeKRaft) || v.migrationMoves
	isGovernedByLog := v.phase.writesToBoth() && hasStore && hasKRaftController
	if len(strays) == 0 || !isGovernedByLog {
		return nil
	}
	text := strays.with("uses", "use") + " ZooKeeper without " + migrationFlag + "=true, but a KRaft controller governs the cluster"
	return wrongStoreHazard(strays, text, effect+" A rollback removes that flag only after the controllers are gone, and /controller and /migration are deleted.")
}

// findOtherQuorum finds KRaft brokers that keep applying records, although the log that was read has never let them in.
func (v *migrationView) findOtherQuorum() *Hazard {
	strays := v.members.where(func(m member) bool {
		isUnknownToLog := m.Log == kafkameta.NotRegistered || m.isLoggedWithZooKeeper
		return isUnknownToLog && v.advancing[m.id] && m.lists(m)
	})
	if len(strays) == 0 || !v.logGrows {
		return nil
	}
	text := fmt.Sprintf("%s another quorum than the one that %s leads", strays.with("follows", "follow"), controllerName(v.activeController.leader))
	hazard := wrongStoreHazard(strays, text, "Both quorums have the same cluster id. "+splitExplanation)
	if v.phase == PhaseKRaft { // the user may have named the wrong quorum
		hazard.Kind = SeveralStores
		hazard.Nodes = nil
	}
	return hazard
}

// findSplit needs only the brokers' answers.
func (v *migrationView) findSplit() *Hazard {
	withKRaft := v.members.inMode(kafkameta.ModeKRaft)
	for _, first := range withKRaft {
		others := v.members.where(func(other member) bool { return v.haveDifferentStores(first, other) })
		if len(others) == 0 {
			continue
		}
		own := withKRaft.where(func(m member) bool { return !slices.Contains(others.names(), m.Name) })
		text := fmt.Sprintf("the cluster is split between two KRaft quorums: %s one, and %s the other", own.with("follows", "follow"), others.with("follows", "follow"))
		if others.hasZooKeeperBroker() {
			text = fmt.Sprintf("the cluster is split between two stores: %s KRaft, and %s ZooKeeper without following the same controller",
				own.with("uses", "use"), others.with("uses", "use"))
		}
		return &Hazard{Kind: SeveralStores, Text: text, Explanation: splitExplanation}
	}
	return nil
}

// haveDifferentStores reports whether another broker cannot have the same controller as a KRaft broker. A broker that is
// merely cut off has an old list of brokers, so a missing entry proves nothing by itself.
func (v *migrationView) haveDifferentStores(withKRaft, other member) bool {
	if other.Mode == kafkameta.ModeZooKeeper { // it cannot register with a KRaft controller
		return true
	}
	areBothAlive := withKRaft.lists(withKRaft) && other.lists(other)
	if !areBothAlive || other.lists(withKRaft) {
		return false
	}
	switch other.Mode {
	case kafkameta.ModeMigrating:
		// A KRaft controller tells such a broker of all registered brokers. If a store was read, it shows who is merely behind.
		isShownByStore := v.zooKeeper != nil || v.log != nil
		return !isShownByStore && (!withKRaft.lists(other) || !v.advancing[withKRaft.id])
	case kafkameta.ModeKRaft:
		return !withKRaft.lists(other) && v.advancing[withKRaft.id] && v.advancing[other.id]
	}
	return false
}

func controllerName(id int32) string { return fmt.Sprint("controller ", id) }
