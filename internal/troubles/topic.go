package troubles

import (
	"fmt"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/text/known"
)

// This file adapts the trouble last-replica to the topic that --like-topic has copied. The parameter settings has the run's
// settings, including the copied ones.

// CheckTopic returns an error if the trouble cannot test the run's topic.
func (t Trouble) CheckTopic(settings map[string]string) error {
	model := settings[known.LikeTopicFlag]
	replicas, _ := strconv.Atoi(settings[known.ReplicationFactorFlag])
	minInSync, _ := strconv.Atoi(settings[known.MinInSyncFlag])
	switch {
	case !t.ProducesMessages || model == "":
		return nil
	case replicas == 1:
		return fmt.Errorf("a topic like %s has one replica, so it loses its messages with one broker's disk, and no other broker can take over; "+
			"give it more replicas, and try that first with --replication-factor 3", model)
	case minInSync >= replicas:
		return fmt.Errorf("a topic like %s has %d replicas and min.insync.replicas=%d, so it takes no writes while a broker is away, which --trouble %s needs; "+
			"to test it all the same, add --min-insync-replicas %d", model, replicas, minInSync, t.Name, replicas-1)
	case replicas > 2 && settings[known.UncleanElectionFlag] != "false":
		return fmt.Errorf("a topic like %s may have unclean elections, which lose messages once all in-sync replicas are away; "+
			"the faults leave one of its %d replicas in sync, so to see that loss, add --replication-factor 2 --min-insync-replicas 1", model, replicas)
	}
	return nil
}

// OnTopic returns the trouble as it applies to a topic that CheckTopic accepts. With three replicas, the faults of
// last-replica leave one that is in sync. The job then tests that this replica takes over, and not the one that came back.
func (t Trouble) OnTopic(settings map[string]string) Trouble {
	replicas, _ := strconv.Atoi(settings[known.ReplicationFactorFlag])
	if t.ProducesMessages && settings[known.LikeTopicFlag] != "" && replicas > 2 {
		t.findMoment = (*timeline).findLastOrSpareReplicaCutOff
	}
	return t
}
