package troubles

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/known"
)

func settingsLike(topic, replicas, minInSync, unclean string) map[string]string {
	return map[string]string{
		known.LikeTopicFlag: topic, known.ReplicationFactorFlag: replicas, known.MinInSyncFlag: minInSync, known.UncleanElectionFlag: unclean,
	}
}

func TestWhichTopicsLastReplicaCanTest(t *testing.T) {
	for _, test := range []struct {
		settings map[string]string
		want     string
	}{
		{settingsLike("orders", "3", "2", "false"), "<nil>"},
		{settingsLike("orders", "2", "1", "true"), "<nil>"},
		{settingsLike("", "3", "1", "true"), "<nil>"},
		{settingsLike("orders", "1", "1", "false"), "has one replica"},
		{settingsLike("orders", "2", "2", "false"), "add --min-insync-replicas 1"},
		{settingsLike("orders", "3", "2", "true"), "may have unclean elections"},
		{settingsLike("orders", "3", "2", ""), "may have unclean elections"},
	} {
		if got := fmt.Sprint(lastReplica.CheckTopic(test.settings)); !strings.Contains(got, test.want) {
			t.Errorf("%v: got %s, want %s", test.settings, got, test.want)
		}
	}
}

func TestAThirdReplicaMayTakeOverOnlyInACopyOfTheUsersTopic(t *testing.T) {
	var events []histories.Event
	var faults []Fault
	for _, f := range []fact{
		leads("c1", 0), leadsPartition("b1", "t-0", 0), cutOffPartitionLeader("b1", 2, 14), leadsPartition("b2", "t-0", 11),
		produces("b2", histories.OK, 12), cutOffPartitionLeader("b2", 13, 40), leadsPartition("b3", "t-0", 25),
	} {
		events = append(events, f.events...)
		faults = append(faults, f.faults...)
	}
	for topic, want := range map[string]bool{"orders": true, "": false} {
		got := lastReplica.OnTopic(settingsLike(topic, "3", "2", "false")).Confirm(events, faults, "")
		if got.MomentCame != want || strings.Contains(got.Text, "the third replica, b3, took over") != want {
			t.Errorf("like %q: got %+v", topic, got)
		}
	}
}
