package kafkacompare

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// Phase says where a cluster stands between ZooKeeper and KRaft. Its text appears in JSON and in metrics.
type Phase string

// The phases, in the order of a migration.
const (
	// PhaseZooKeeper is a cluster without a migration. All copies must follow ZooKeeper.
	PhaseZooKeeper Phase = "zookeeper"
	// PhaseWaiting is a migration whose controllers have not copied the metadata yet. All copies must still follow ZooKeeper.
	PhaseWaiting Phase = "waiting"
	// PhaseHybrid is a migration in which some brokers still use ZooKeeper. All copies, including ZooKeeper, must follow the metadata log.
	PhaseHybrid Phase = "hybrid"
	// PhaseDualWrite is a migration in which all brokers use KRaft, and ZooKeeper must still follow the metadata log.
	PhaseDualWrite Phase = "dual-write"
	// PhaseFinalized is a cluster whose migration is over. ZooKeeper is no longer compared.
	PhaseFinalized Phase = "finalized"
	// PhaseKRaft is a cluster that never used ZooKeeper.
	PhaseKRaft Phase = "kraft"
	// PhaseUnknown is the phase if neither ZooKeeper nor the log was read, and the brokers do not show it.
	PhaseUnknown Phase = ""
)

var phases = []Phase{PhaseZooKeeper, PhaseWaiting, PhaseHybrid, PhaseDualWrite, PhaseFinalized, PhaseKRaft}

// Description explains the phase in a few words.
func (p Phase) Description() string {
	return map[Phase]string{
		PhaseZooKeeper: "ZooKeeper holds the metadata, and no migration is under way",
		PhaseWaiting:   "the KRaft controllers have not copied the metadata from ZooKeeper yet",
		PhaseHybrid:    "a KRaft controller decides and writes to ZooKeeper, and some brokers still use ZooKeeper",
		PhaseDualWrite: "all brokers use KRaft, and the migration is not known to be finalized",
		PhaseFinalized: "the migration is over, and ZooKeeper is no longer written",
		PhaseKRaft:     "the metadata log holds the metadata, and there was no migration",
	}[p]
}

// writesToBoth reports whether the log decides, and ZooKeeper has to follow it.
func (p Phase) writesToBoth() bool { return p == PhaseHybrid || p == PhaseDualWrite }

func (p Phase) isGovernedByZooKeeper() bool { return p == PhaseZooKeeper || p == PhaseWaiting }

// findPhase decides which store governs the cluster. It believes neither store alone. After a rollback, the log still says
// that a migration is under way, and a controller that was started without the migration flag says that there never was one.
// Only the log shows that a migration is finalized.
func (r *passData) findPhase(o Options) Phase {
	if r.log == nil {
		return r.findPhaseWithoutLog(o)
	}
	switch r.log.migration {
	case postMigration:
		return PhaseFinalized
	case preMigration:
		return PhaseWaiting
	case neverMigrated:
		return r.findPhaseOfNewLog()
	}
	if r.hasReturnedToZooKeeper() {
		return PhaseZooKeeper
	}
	return r.findPhaseAfterCopy()
}

// hasReturnedToZooKeeper reports whether a migration was rolled back, of which its log knows nothing.
func (r *passData) hasReturnedToZooKeeper() bool {
	if r.zooKeeper == nil {
		// A broker without the migration flag takes no metadata from a KRaft controller.
		return slices.ContainsFunc(r.members.inMode(kafkameta.ModeZooKeeper), func(m member) bool { return m.lists(m) })
	}
	hasOnlyKRaftBrokers := r.members.hasMode(kafkameta.ModeKRaft) && !r.members.hasZooKeeperBroker()
	return !r.zooKeeper.isClaimedByKRaft() && !hasOnlyKRaftBrokers
}

// findPhaseOfNewLog is for a log without a trace of a migration.
func (r *passData) findPhaseOfNewLog() Phase {
	z := r.zooKeeper
	// The snapshots of Kafka 4 no longer say that there was a migration. Such a log goes on from the offset in /migration.
	continuesMigration := z != nil && z.isCopiedToLog() && r.log.Copy().NextOffset > z.migrationOffset
	switch {
	case continuesMigration && z.isClaimedByKRaft() && r.members.hasMode(kafkameta.ModeKRaft):
		return PhaseFinalized
	case z != nil, r.members.hasZooKeeperBroker():
		return PhaseZooKeeper
	}
	return PhaseKRaft
}

func (r *passData) findPhaseWithoutLog(o Options) Phase {
	z := r.zooKeeper
	hasKRaftBroker := r.members.hasMode(kafkameta.ModeKRaft)
	if z == nil {
		hasOnlyPlainBrokers := r.members.hasMode(kafkameta.ModeZooKeeper) && !hasKRaftBroker && !r.members.hasMode(kafkameta.ModeMigrating)
		switch {
		case r.zooKeeperErr != nil:
		case hasKRaftBroker && r.members.hasMode(kafkameta.ModeMigrating):
			return PhaseHybrid
		case hasOnlyPlainBrokers && o.Controllers != nil:
			return PhaseZooKeeper
		}
		return PhaseUnknown
	}
	hasOnlyKRaftBrokers := hasKRaftBroker && !r.members.hasZooKeeperBroker()
	// One of the two znodes may have been deleted too early. KRaft brokers then show that the log still governs.
	hasTakenOver := z.isClaimedByKRaft() && (z.isCopiedToLog() || hasKRaftBroker)
	switch {
	case hasTakenOver, z.isCopiedToLog() && hasOnlyKRaftBrokers:
		return r.findPhaseAfterCopy()
	case z.hasMigration && !z.isCopiedToLog() && !r.controllers.areAllAbsent():
		return PhaseWaiting
	}
	return PhaseZooKeeper
}

func (r *passData) findPhaseAfterCopy() Phase {
	if slices.ContainsFunc(r.members, member.mayUseZooKeeper) {
		return PhaseHybrid
	}
	return PhaseDualWrite
}
