package kafkacompare

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// maxLossesListed limits the list of what a rollback would lose. The table of differences has more.
const maxLossesListed = 8

// describeRollback says what a rollback would lose or break at the time of a status. It returns nothing outside of a
// migration.
func describeRollback(s *passStatus) []string {
	switch {
	case s.phase == PhaseFinalized:
		return []string{"is no longer possible"}
	case s.migration.stopsComparison():
		return nil
	case s.phase == PhaseWaiting && s.hasRead(zooKeeperSource):
		return []string{"would lose nothing, because ZooKeeper still decides"}
	case !s.phase.writesToBoth():
		return nil
	case !s.hasRead(zooKeeperSource):
		return []string{"cannot be judged, because ZooKeeper was not compared; it would lose every change that ZooKeeper lacks"}
	}
	effects := describeLosses(s)
	if s.hasHazard(ControllerEpochAhead) {
		effects = append(effects, "would break the election of leaders, unless /controller_epoch is raised first")
	}
	if len(s.lowVersions) > 0 {
		effects = append(effects, fmt.Sprintf("could make brokers ignore changes of %s, such as %s, until they restart: the version of the znode is below the partition epoch",
			english.Count(len(s.lowVersions), "partition"), s.lowVersions[0]))
	}
	return effects
}

func describeLosses(s *passStatus) (losses []string) {
	if !s.hasRead(logSource) {
		if s.hasHazard(MigrationStalled) {
			return []string{"would lose every change since ZooKeeper was last written; only the metadata log shows which (--controllers)"}
		}
		return []string{"may lose changes that only the metadata log has; that log was not compared (--controllers)"}
	}
	for i := range s.differences {
		d := &s.differences[i]
		inLog := d.ValueIn(logSource)
		inZooKeeper := d.ValueIn(zooKeeperSource)
		if inLog != "" && inZooKeeper != "" && inLog != inZooKeeper {
			losses = append(losses, describeLoss(d.Item, inLog, inZooKeeper))
		}
	}
	switch {
	case len(losses) > maxLossesListed:
		return append(losses[:maxLossesListed], "would undo "+english.Count(len(losses)-maxLossesListed, "more change"))
	case losses != nil:
		return losses
	case s.hidden != nil:
		return []string{"cannot be judged, because this user may not read everything"}
	case s.hasHazard(MigrationStalled):
		return []string{"would lose nothing yet, but every change from now on"}
	}
	return []string{"would lose nothing that was compared"}
}

func describeLoss(item kafkameta.Item, inLog, inZooKeeper string) string {
	switch {
	case inZooKeeper == kafkameta.Missing:
		return fmt.Sprintf("would lose the %s", item)
	case inLog == kafkameta.Missing:
		return fmt.Sprintf("would bring back the %s", item)
	}
	return fmt.Sprintf("would set the %s back from %s to %s", item, inLog, inZooKeeper)
}

// findLowVersions returns the partitions whose znode has a lower version than their partition epoch. A controller that
// catches up writes a znode once, however many changes it missed. That is harmless until a rollback: the version then
// becomes the partition epoch again, and brokers ignore changes with an epoch below the one that they know.
func findLowVersions(z *zooKeeperState, log *logState) (partitions []string) {
	for _, name := range slices.Sorted(maps.Keys(z.Topics)) {
		topic := z.Topics[name]
		inLog := log.Copy().Topics[name]
		if topic == nil || inLog == nil || topic.ID != inLog.ID {
			continue
		}
		for _, p := range topic.Partitions {
			logged := inLog.Partition(p.Index)
			isLower := logged != nil && p.PartitionEpoch != kafkameta.Unknown && p.PartitionEpoch < logged.PartitionEpoch
			if isLower && !log.PartitionChangedSince(name, p.Index, z.migrationOffset+1) {
				partitions = append(partitions, fmt.Sprintf("%s-%d", name, p.Index))
			}
		}
	}
	return partitions
}
