package kafka

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// brokersThat returns the addresses of the brokers b1, b2 and so on, which each answer as they are told.
func brokersThat(t *testing.T, answers ...func(kmsg.Request) kmsg.Response) map[protocol.ID]string {
	at := map[protocol.ID]string{}
	for i, answer := range answers {
		at[protocol.Broker(int32(i+1))] = servedBy(t, answer).addresses["b1"]
	}
	return at
}

// naming returns the metadata of a broker that takes one broker for the controller, and for the leader of t-0.
func naming(leader, epoch int32) kmsg.Response {
	r := kmsg.NewPtrMetadataResponse()
	r.ControllerID = leader
	r.Topics = []kmsg.MetadataResponseTopic{{Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: leader, LeaderEpoch: epoch}}}}
	return r
}

func TestTheLeaderOfAPartitionNeverGoesBack(t *testing.T) {
	var paused atomic.Bool
	resumed := make(chan struct{})
	at := brokersThat(t,
		func(kmsg.Request) kmsg.Response { return naming(1, 4) }, // it is cut off
		func(kmsg.Request) kmsg.Response {
			if paused.Load() {
				<-resumed
			}
			return naming(2, 5)
		})
	l := newLogs(&logs{topic: Topic, count: 1, brokers: protocol.IDs(protocol.Broker, 2), at: at})
	for leaders := []string{""}; leaders[0] != "b2"; {
		var err error
		leaders, err = l.Leaders(t.Context())
		must(t, err)
	}
	paused.Store(true)
	for range 3 {
		if leaders, err := l.Leaders(t.Context()); err != nil || leaders[0] != "b2" {
			t.Errorf("while only the old leader answers: got %v, %v", leaders, err)
		}
	}
	close(resumed)
	must(t, l.Close())
}

func TestAMoveGoesToTheControllerThatABrokerNames(t *testing.T) {
	broker := func(code int16) func(kmsg.Request) kmsg.Response {
		return func(q kmsg.Request) kmsg.Response {
			switch q.(type) {
			case *kmsg.AlterPartitionAssignmentsRequest:
				return &kmsg.AlterPartitionAssignmentsResponse{ErrorCode: code}
			case *kmsg.ElectLeadersRequest:
				return &kmsg.ElectLeadersResponse{ErrorCode: code}
			}
			return naming(2, 0)
		}
	}
	for second, want := range map[int16]string{0: " b2", kerr.NotController.Code: "NOT_CONTROLLER "} {
		at := brokersThat(t, broker(kerr.NotController.Code), broker(second))
		c := &client{Caller: newRequests(at, nil, "x1"), mode: ZooKeeper, replicas: func(first int32) []int32 { return []int32{first} }}
		m, err := c.Call(t.Context(), "b1", &protocol.ElectLeadersRequest{Partition: protocol.Partition{Topic: Topic}, Target: 1}, time.Minute)
		must(t, err)
		if a := m.(*protocol.AdminResponse); fmt.Sprint(a.Error, " ", a.Controller) != want {
			t.Errorf("got %+v, want %q", a, want)
		}
		must(t, c.Close())
	}
}

func TestBrokersHaveCaughtUpWithTheHighWatermark(t *testing.T) {
	for _, test := range []struct {
		code         int16
		end, applied int64
		want         string
	}{
		{0, 10, 9, ""},
		{0, 10, 8, "b1 has applied the metadata log up to offset 8 of 9"},
		{0, -1, 8, "only just been elected"},
		{kerr.RequestTimedOut.Code, 0, 8, "b1 does not reach the controller"},
		{kerr.ClusterAuthorizationFailed.Code, 0, 8, ""},
	} {
		err := checkMetadataLogApplied(t.Context(), brokersThat(t, func(q kmsg.Request) kmsg.Response {
			if _, is := q.(*kmsg.ApiVersionsRequest); is {
				r := kmsg.NewPtrApiVersionsResponse()
				r.FinalizedFeaturesEpoch = test.applied
				return r
			}
			partitions := []kmsg.DescribeQuorumResponseTopicPartition{{HighWatermark: test.end}}
			return &kmsg.DescribeQuorumResponse{ErrorCode: test.code, Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}}}
		}), nil)
		if (err == nil) != (test.want == "") || (err != nil && !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestTimeoutsAreThoseOfTheClusterOrKafkasDefaults(t *testing.T) {
	const s = time.Second
	config := map[string]string{"broker.session.timeout.ms": "20000", "zookeeper.session.timeout.ms": "6000", "controller.socket.timeout.ms": "soon"}
	for _, test := range []struct {
		config                  map[string]string
		mode                    Mode
		session, takeover, move time.Duration
	}{
		{nil, KRaft, 9 * s, 13 * s, 33 * s},
		{nil, ZooKeeper, 18 * s, 19 * s, 19 * s},
		{config, KRaft, 20 * s, 24 * s, 33 * s},
		{config, ZooKeeper, 6 * s, 7 * s, 7 * s},
	} {
		if got := timeoutsFromConfig(test.config, test.mode); got.session != test.session || got.takeoverTime() != test.takeover || got.moveTakeoverTime() != test.move {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
}
