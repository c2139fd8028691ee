package kafka

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestABrokerIsInSyncOnceItIsInTheISRsOfItsReplicas(t *testing.T) {
	metadata := &kmsg.MetadataResponse{
		Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1}, {NodeID: 2}, {NodeID: 3}},
		Topics: []kmsg.MetadataResponseTopic{{Topic: new("t"), Partitions: []kmsg.MetadataResponseTopicPartition{
			{Partition: 0, Replicas: []int32{1, 2}, ISR: []int32{1, 2}},
			{Partition: 1, Replicas: []int32{2, 3}, ISR: []int32{3}},
		}}},
	}
	for broker, want := range map[int32]string{
		1: "", 3: "",
		2: "broker 2 is not in the ISR of t-1",
		4: "broker 4 is not among the live brokers",
	} {
		got := ""
		if err := checkReplicasOf(broker, metadata); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("broker %d: got %q, want %q", broker, got, want)
		}
	}
}
