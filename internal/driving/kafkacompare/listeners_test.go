package kafkacompare

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestABrokerThatLacksTheListenerOfTheWatch(t *testing.T) {
	const lacks = "FAIL: broker 3 lacks the listener CLIENT"
	for _, test := range []struct {
		name      string
		partition kmsg.MetadataResponseTopicPartition
		want      string
	}{
		{"it leads", kmsg.MetadataResponseTopicPartition{Leader: -1, ErrorCode: kerr.ListenerNotFound.Code, Replicas: []int32{3}, ISR: []int32{3}}, lacks},
		{"it follows", kmsg.MetadataResponseTopicPartition{Leader: 1, Replicas: []int32{1, 3}, ISR: []int32{1, 3}}, lacks},
		{"it is dead", kmsg.MetadataResponseTopicPartition{Leader: 1, Replicas: []int32{1, 3}, ISR: []int32{1, 3}, OfflineReplicas: []int32{3}}, "PASS: "},
		{"it was the last in sync", kmsg.MetadataResponseTopicPartition{Leader: -1, Replicas: []int32{3}, ISR: []int32{3}}, "UNDECIDED: orders-0 has had no leader"},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			c.configure = withoutZooKeeper
			for address, broker := range c.brokers {
				broker.followsMetadata = true
				broker.logs = nil
				broker.topics[0].Partitions[0] = test.partition
				broker.static = map[string]string{"advertised.listeners": "INTERNAL://other:9091, client://" + address}
			}
			v := c.watchBriefly(nil)
			c.expectOutcome(v, test.want)
			if test.want == lacks {
				expectNodes(t, v, "broker 3")
			}
			if test.want == lacks && v.Reservations != nil {
				t.Errorf("got %+v", v.Reservations)
			}
		})
	}
}

func TestABrokerThatLacksAnotherListener(t *testing.T) {
	for _, hasZooKeeper := range []bool{true, false} {
		inBubble(t, fmt.Sprint("ZooKeeper: ", hasZooKeeper), func(t *testing.T) {
			c := newFakeCluster(t)
			if !hasZooKeeper {
				c.configure = withoutZooKeeper
			}
			c.zooKeeper.data["/brokers/ids/1"] = `{"endpoints":["CLIENT://b1:9092","EXTERNAL://e1:9094"]}`
			c.b1().static = map[string]string{"listeners": "CLIENT://:9092,EXTERNAL://:9094,CONTROLLER://:9093", "controller.listener.names": "CONTROLLER"}
			c.b2().static = map[string]string{"listeners": "CLIENT://:9092,EXTERNAL://:9094", "advertised.listeners": "CLIENT://b2:9092"}
			c.expectOutcome(c.watchBriefly(nil), "FAIL: broker 2 lacks the listener EXTERNAL")
			c.zooKeeper.data["/brokers/ids/2"] = `{"endpoints":["CLIENT://b2:9092","EXTERNAL://e2:9094"]}`
			delete(c.b2().static, "advertised.listeners")
			c.expectOutcome(c.watchFor(0, nil), "PASS: ")
		})
	}
}

func TestAListenerOfAFewBrokersIsNotMissingOnTheOthers(t *testing.T) {
	usual := listeners{"CLIENT": "b:9092"}
	if name, lacking := findUnevenListener(map[int32]listeners{1: {"CLIENT": "b:9092", "DEBUG": "b:9099"}, 2: usual, 3: usual}); lacking != nil {
		t.Errorf("%v lack %s", lacking, name)
	}
}
