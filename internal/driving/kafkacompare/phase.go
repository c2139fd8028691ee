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
	// PhaseUnknown is the phase if neither ZooKeeper nor the log could be read.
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

// findPhase takes the phase from ZooKeeper where it can, because after a rollback the controllers' log still says that
// a migration is under way. Only the log shows that a migration is finalized.
func (r *passData) findPhase() Phase {
	if r.log != nil && r.log.migration == postMigration {
		return PhaseFinalized
	}
	if r.log != nil && r.log.migration == neverMigrated {
		return PhaseKRaft
	}
	if r.zooKeeper != nil {
		return r.findPhaseInZooKeeper()
	}
	switch {
	case r.log == nil:
		return PhaseUnknown
	case r.log.migration == preMigration:
		return PhaseWaiting
	case r.hasZooKeeperBroker():
		return PhaseHybrid
	}
	return PhaseDualWrite
}

func (r *passData) findPhaseInZooKeeper() Phase {
	z := r.zooKeeper
	logIsEmpty := r.log != nil && r.log.migration == preMigration
	kraftDecides := z.isCopiedToLog() && !logIsEmpty && (z.kraftEpoch > 0 || r.brokers.hasKRaftBroker())
	switch {
	case kraftDecides && len(z.Brokers) > 0:
		return PhaseHybrid
	case kraftDecides:
		return PhaseDualWrite
	case logIsEmpty || (z.hasMigration && !z.isCopiedToLog()):
		return PhaseWaiting
	}
	return PhaseZooKeeper
}

func (r *passData) hasZooKeeperBroker() bool {
	return slices.ContainsFunc(r.brokers.copies, func(broker *kafkameta.Copy) bool { return broker.NextOffset == 0 })
}
