package kafkacompare

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// The types of hazards are in kafkameta, because a run stores them.
type (
	// Hazard is a state that breaks the cluster, although all copies may agree.
	Hazard = kafkameta.Hazard
	// HazardKind is the kind of a Hazard.
	HazardKind = kafkameta.HazardKind
)

// The kinds of hazards that concern a migration.
const (
	// MigrationStalled means that the offset in the znode /migration stands still, so a rollback would lose every later change.
	MigrationStalled HazardKind = "migration-stalled"
	// ControllerEpochAhead means that partitions have a higher controller epoch than ZooKeeper's controller has, or would have
	// after a rollback. That controller could not elect their leaders (KAFKA-20488).
	ControllerEpochAhead HazardKind = "controller-epoch-ahead"
)

var migrationHazardKinds = []HazardKind{
	EmptyController, AbandonedQuorum, ControllerLeftover, MigrationZnodeMissing, MigrationStalled, MigrationLeftover, ControllerEpochAhead,
	EarlyFinalization, ForeignController, MixedAuthorizers,
}

// findEpochAhead reports partitions that a controller with ZooKeeper refuses to change, because their znodes have a
// higher controller epoch than its own. A KRaft controller stamps them with the epoch of its quorum, which has nothing
// to do with /controller_epoch (KAFKA-20488).
func findEpochAhead(z *zooKeeperState, newest partitionStamp, phase Phase) *Hazard {
	allowed := z.controllerEpoch
	consequence := "the controller cannot elect a leader or change the ISR there"
	if phase.writesToBoth() {
		allowed++ // the election after a rollback raises the epoch by one
		consequence = "after a rollback, no leader could be elected there"
	}
	epoch := newest.controllerEpoch
	text := fmt.Sprintf("%s has controller epoch %d in ZooKeeper, but /controller_epoch is %d; %s", newest.partition, epoch, z.controllerEpoch, consequence)
	// A rollback from this phase first restarts every broker, and the KRaft controller then stamps nearly all partitions.
	if phase == PhaseDualWrite && epoch <= allowed {
		epoch = z.kraftEpoch
		text = fmt.Sprintf("the KRaft controller stamps partitions with epoch %d, but /controller_epoch is %d; %s", epoch, z.controllerEpoch, consequence)
	}
	if epoch <= allowed {
		return nil
	}
	return &Hazard{Kind: ControllerEpochAhead, Text: "unsafe controller epoch: " + text, Explanation: "This is KAFKA-20488. It affects only a controller with ZooKeeper."}
}

// stallDetector notices that the offset in /migration stands still. The controller appends an empty record twice a
// second, and writes each new offset to ZooKeeper. With metadata.max.idle.interval.ms=0 it appends none, so the offset of
// an idle cluster stands still too. Only the metadata log (--controllers) then shows that nothing is missing.
type stallDetector struct {
	hasOffset bool
	offset    int64
	since     time.Duration
	// brokerOffset is the highest offset that a broker has had, and brokersMovedAt when that last grew.
	brokerOffset   int64
	brokersMovedAt time.Duration
	isConfirmed    bool
}

// stallState is what a stallDetector knows after a pass.
type stallState uint8

const (
	offsetMoves stallState = iota
	// offsetMayStand: the offset was not seen to move since the previous pass, but it is too early to tell.
	offsetMayStand
	offsetStands
	// stalledOrFinalized: the offset stands still, as it also does after a migration.
	stalledOrFinalized
)

// minStandstill is how long an offset must stand still before that has any meaning.
const minStandstill = 5 * time.Second

// pause starts the wait again, because the controller cannot write while ZooKeeper is down, and needs time to catch up.
func (d *stallDetector) pause(now time.Duration) {
	if !d.isConfirmed {
		d.since = now
	}
}

func (d *stallDetector) next(r *passData, maxDelay time.Duration) stallState {
	if r.brokers.highestOffset() > d.brokerOffset {
		d.brokerOffset = r.brokers.highestOffset()
		d.brokersMovedAt = r.began
	}
	offset := r.zooKeeper.migrationOffset
	hasMoved := d.hasOffset && offset != d.offset
	hasWholeLog := r.log != nil && r.log.Copy().NextOffset <= offset+1
	if hasMoved || hasWholeLog || !d.hasOffset {
		d.hasOffset = true
		d.offset = offset
		d.since = r.ended
		d.isConfirmed = false
	}
	standstill := r.began - d.since
	switch {
	case hasMoved || hasWholeLog:
		return offsetMoves
	case standstill < min(minStandstill, maxDelay):
		return offsetMayStand
	case d.mayBeFinalized(r):
		return stalledOrFinalized
	case standstill < maxDelay:
		return offsetMayStand
	}
	d.isConfirmed = true
	return offsetStands
}

// mayBeFinalized reports whether the end of the migration can explain a standing offset. Finalizing restarts the
// controllers, so it cannot if the controller that claimed ZooKeeper is still active. Nor can it if the whole log stands
// still.
func (d *stallDetector) mayBeFinalized(r *passData) bool {
	if r.log != nil || r.phase != PhaseDualWrite {
		return false
	}
	if !r.brokers.hasKRaftBroker() {
		return true
	}
	if r.began-d.brokersMovedAt >= minStandstill {
		return false
	}
	return r.quorum == nil || r.quorum.epoch != r.zooKeeper.kraftEpoch
}

func (d *stallDetector) stallHazard(r *passData) *Hazard {
	text := fmt.Sprintf("the KRaft controller has stopped writing to ZooKeeper: /migration has stood at offset %d for %s", d.offset, (r.began - d.since).Round(time.Second))
	explanation := "The active controller may not reach ZooKeeper, or there may be none."
	if r.log != nil {
		text += fmt.Sprintf(", while the log has reached %d", r.log.Copy().NextOffset-1)
	} else {
		explanation += " It may also have finalized the migration too early, which only the metadata log shows (--controllers)."
	}
	return &Hazard{Kind: MigrationStalled, Text: text, Explanation: explanation}
}
