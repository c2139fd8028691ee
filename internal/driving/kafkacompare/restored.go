package kafkacompare

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Brokers learn everything from ZooKeeper or the metadata log, so no delay lets them know more. If they do, the store has
// gone back, for example to a backup. Their metadata is then the only record of what was lost, and a restart would discard it.

const (
	restoredZooKeeperExplanation = "The brokers have the only copy of what ZooKeeper lacks, and a restart would discard it."
	restoredLogExplanation       = "A broker that restarts would drop the replicas that the controllers do not know."
)

// findLostInZooKeeper returns the items of the confirmed differences in which ZooKeeper lacks what it once had.
func (r *passData) findLostInZooKeeper(differences []kafkameta.Difference) (lost []kafkameta.Item) {
	if r.phase.writesToBoth() { // ZooKeeper only follows the metadata log then
		return nil
	}
	for _, d := range differences {
		if !d.IsConfirmed || d.Reference != zooKeeperSource {
			continue
		}
		stored := r.zooKeeper.Topics[d.Item.Topic]
		knowsMore := func(broker *brokerSession) bool {
			known := broker.held.Topics[d.Item.Topic]
			switch {
			case known == nil || !slices.Contains(d.Differing, broker.held.Source):
				return false
			case d.Item.Field == kafkameta.FieldTopic:
				return r.brokers.haveAllReplicas(d.Item.Topic, known)
			case d.Item.Field == kafkameta.FieldLeader:
				// Without ids, one broker may have kept an earlier topic of this name.
				isSameTopic := known.ID == stored.ID || len(d.Differing) == len(r.brokers.sessions)
				return isSameTopic && hasNewerEpoch(known.Partition(d.Item.Number), stored.Partition(d.Item.Number))
			}
			return false
		}
		if slices.ContainsFunc(r.brokers.sessions, knowsMore) {
			lost = append(lost, d.Item)
		}
	}
	return lost
}

func hasNewerEpoch(p, than *kafkameta.Partition) bool {
	return p != nil && than != nil && than.LeaderEpoch != kafkameta.Unknown && p.LeaderEpoch > than.LeaderEpoch
}

// haveAllReplicas reports whether all replicas of a topic's first partition still exist. Kafka removes a topic from ZooKeeper
// only after every replica is gone, so that topic was never deleted. A broker that does not list its logs must have the topic.
func (a *brokerAnswers) haveAllReplicas(name string, topic *kafkameta.Topic) bool {
	first := topic.Partition(0)
	if first == nil || len(first.Replicas) == 0 {
		return false
	}
	hasReplica := func(broker *brokerSession) bool {
		logs := broker.held.Replicas.LogSizes
		_, hasLog := logs[kafkameta.PartitionName{Topic: name}]
		return hasLog || (logs == nil && broker.held.Topics[name] != nil)
	}
	return !slices.ContainsFunc(first.Replicas, func(id int32) bool {
		return !slices.ContainsFunc(a.sessions, func(broker *brokerSession) bool { return broker.id == id && hasReplica(broker) })
	})
}

func restoredZooKeeperHazard(lost []kafkameta.Item, o Options) Hazard {
	var names []string
	for _, item := range lost {
		if item.Field == kafkameta.FieldTopic {
			names = append(names, item.String())
		} else {
			names = append(names, "the newest "+item.String())
		}
	}
	text := "ZooKeeper has gone back, as after a restore: it lacks " + english.List(abbreviateNames(names))
	hazard := Hazard{Kind: StoreWentBack, Text: text, Explanation: restoredZooKeeperExplanation}
	if !o.isRun() {
		hazard.Explanation += " With --once and --json, the field lost_topics has the ids, replicas and epochs that they know."
	}
	return hazard
}

// saveTopics returns the brokers' newest copy of the topic of each item. It keeps an earlier copy if no broker has the topic now.
func (a *brokerAnswers) saveTopics(lost []kafkameta.Item, earlier []kafkameta.SavedTopic) []kafkameta.SavedTopic {
	saved := map[string]kafkameta.SavedTopic{}
	for _, topic := range earlier {
		saved[topic.Name] = topic
	}
	names := map[string]bool{}
	for _, item := range lost {
		names[item.Topic] = true
	}
	for name := range names {
		if topic, isKnown := kafkameta.SaveTopic(name, a.copies); isKnown {
			saved[name] = topic
		}
	}
	return xslices.ValuesByKey(saved)
}

// findRestoredLog reports a log that grows, but ends before the offset of every broker. A controller that is merely deposed
// cannot commit. previousEnd is the end of such a log in the previous pass, or 0.
func (r *passData) findRestoredLog(previousEnd int64) *suspicion {
	isNotAhead := func(held *kafkameta.Copy) bool { return held.NextOffset <= r.outdatedLogEnd }
	if previousEnd == 0 || r.outdatedLogEnd <= previousEnd || slices.ContainsFunc(r.brokers.copies, isNotAhead) {
		return nil
	}
	text := fmt.Sprintf("the metadata log has gone back, as after a restore: it ends at offset %d, but the brokers have applied %d",
		r.outdatedLogEnd-1, r.brokers.highestOffset()-1)
	// The new log soon passes the brokers' offset, so only brokers that follow it show that this is over.
	canTell := func(later *passData) bool { return later.brokersAdvance }
	return &suspicion{Hazard: Hazard{Kind: StoreWentBack, Text: text, Explanation: restoredLogExplanation}, canTell: canTell}
}
