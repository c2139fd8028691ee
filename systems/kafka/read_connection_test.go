package kafka

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAReadConnectionSendsNothingThatCouldChangeTheCluster(t *testing.T) {
	cluster := pretend(t, 1)
	connection := NewReadConnection(cluster.bootstrap(0)[0], nil, time.Minute)
	defer connection.Close()
	asVoter := kmsg.NewPtrFetchRequest()
	asVoter.ReplicaID = 1
	asVoterInNewVersion := kmsg.NewPtrFetchRequest()
	asVoterInNewVersion.ReplicaState.ID = 1
	topics := []kmsg.MetadataRequestTopic{{Topic: new("t")}}
	for _, request := range []kmsg.Request{
		kmsg.NewPtrProduceRequest(), kmsg.NewPtrCreateTopicsRequest(), asVoter, asVoterInNewVersion, &kmsg.FetchSnapshotRequest{ReplicaID: 1},
		&kmsg.MetadataRequest{Version: 12, Topics: topics, AllowAutoTopicCreation: true}, &kmsg.MetadataRequest{Version: 3, Topics: topics},
	} {
		_, err := connection.Request(t.Context(), request)
		if err == nil || !strings.HasPrefix(err.Error(), "refused to send") {
			t.Errorf("%+v: %v", request, err)
		}
	}
	response, err := (&kmsg.MetadataRequest{Version: 12, Topics: topics}).RequestWith(t.Context(), connection)
	if err != nil || len(response.Topics) != 1 {
		t.Errorf("a request that only reads gets %+v and %v", response, err)
	}
}
