package kafka

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

var (
	ownLeader   = systems.OwnRole{Known: true, Leads: true}
	ownFollower = systems.OwnRole{Known: true}
)

func TestABrokerTellsItsRoleInEachPartition(t *testing.T) {
	at := brokersThat(t, func(kmsg.Request) kmsg.Response {
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Topic: Topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{
			{Partition: 4, ErrorCode: kerr.KafkaStorageError.Code},
			{Partition: 3, ErrorCode: kerr.NotLeaderForPartition.Code},
			{Partition: 2, ErrorCode: kerr.OffsetNotAvailable.Code},
			{Partition: 1},
			{Partition: 9},
		}}}}
	})
	l := newLogs(&logs{topic: Topic, count: 5, brokers: protocol.IDs(protocol.Broker, 1), at: at})
	got, err := l.leadershipOf(protocol.Partitions(Topic, 5)[1:]).Roles(t.Context(), "b1")
	if err != nil || !slices.Equal(got, []systems.OwnRole{ownLeader, ownLeader, ownFollower, {}}) {
		t.Errorf("got %+v, %v", got, err)
	}
	must(t, l.Close())
}

func TestOnlyAnElectionGivesALeaderANewEpoch(t *testing.T) {
	w := newLeaderWatch(&logs{count: 1})
	for _, step := range []struct{ leader, epoch, want int32 }{{1, 0, 0}, {1, 1, 0}, {-1, 1, 0}, {1, 1, 0}, {-1, 2, 0}, {1, 3, 3}, {2, 4, 4}} {
		w.mergeMetadata(naming(step.leader, step.epoch).(*kmsg.MetadataResponse))
		if w.leaders[0].Epoch != histories.At(int64(step.want)) {
			t.Errorf("after %+v: got %+v", step, w.leaders[0])
		}
	}
}

func TestAControllerInAContainerTellsItsRole(t *testing.T) {
	for code, want := range map[*kerr.Error]systems.OwnRole{kerr.InvalidRequest: ownLeader, kerr.NotController: ownFollower, kerr.RequestTimedOut: {}} {
		at := brokersThat(t, func(q kmsg.Request) kmsg.Response {
			if q.Key() == kmsg.DescribeConfigs.Int16() {
				return q.ResponseKind()
			}
			if !q.(*kmsg.CreateTopicsRequest).ValidateOnly {
				t.Error("the question could create a topic")
			}
			return &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{ErrorCode: code.Code}}}
		})
		a := &adopted{existing: &existing{at: at}, containers: map[int32]string{1: "k1"}}
		got, err := a.Leadership().Roles(t.Context(), "k1")
		if err != nil || got[0] != want {
			t.Errorf("%v: got %+v, %v", code, got, err)
		}
		a.roleConnections.close()
	}
}

func TestAVoterInAContainerTellsItsRole(t *testing.T) {
	for code, want := range map[int16]systems.OwnRole{0: {Known: true, Leads: true, Epoch: histories.At(7)}, kerr.NotLeaderForPartition.Code: ownFollower} {
		at := brokersThat(t, func(kmsg.Request) kmsg.Response {
			partitions := []kmsg.DescribeQuorumResponseTopicPartition{{ErrorCode: code, LeaderEpoch: 7}}
			return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}}}
		})
		q := &adoptedQuorum{adopted: &adopted{}, voters: map[string]string{"k1": at["b1"]}, votersArePlaintext: true}
		got, err := q.Leadership().Roles(t.Context(), "k1")
		if err != nil || got[0] != want {
			t.Errorf("code %d: got %+v, %v", code, got, err)
		}
		q.roleConnections.close()
	}
}
