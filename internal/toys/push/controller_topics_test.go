package push

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// sizes returns how many partitions of a topic each broker knows.
func (c *testCluster) sizes(topic string) (sizes [5]int) {
	c.t.Helper()
	for n := range sizes {
		a := request[*node.ClusterResponse](c, protocol.Broker(int32(n)+1), &node.ClusterRequest{Topics: []string{topic}})
		sizes[n] = len(a.Partitions)
	}
	return sizes
}

func TestTopicsAreCreatedAndDeleted(t *testing.T) {
	c := settled(t, nil)
	controller := protocol.Controller(c.active())
	on := func(partitions ...[]int32) *protocol.CreateTopicRequest {
		return &protocol.CreateTopicRequest{Topic: "u", Replicas: partitions}
	}
	remove := &protocol.DeleteTopicRequest{Topic: "u"}
	u0 := protocol.Partition{Topic: "u"}
	produce := &protocol.ProduceRequest{Partition: u0, Value: 7, AcksAll: true, LeaderEpoch: -1}
	for _, step := range []struct {
		name    string
		before  func()
		request node.Message
		want    protocol.Code
		sizes   [5]int
	}{
		{"a topic that does not exist cannot be deleted", nil, remove, protocol.UnknownTopicOrPartition, [5]int{}},
		{"a topic needs partitions", nil, on(), protocol.InvalidTopic, [5]int{}},
		{"a topic needs live brokers", nil, on([]int32{1, 9}), protocol.ReplicaNotAvailable, [5]int{}},
		{"every broker learns of a new topic", nil, on([]int32{1, 2}, []int32{2, 1}), protocol.None, [5]int{2, 2, 2, 2, 2}},
		{"a topic name can be used only once", nil, on([]int32{1, 2}), protocol.TopicAlreadyExists, [5]int{2, 2, 2, 2, 2}},
		{"every broker learns that a topic was deleted", func() {
			if a := request[*protocol.ProduceResponse](c, "b1", produce); a.Error != protocol.None {
				t.Errorf("produce: %+v", a)
			}
		}, remove, protocol.None, [5]int{}},
		{"the next topic of that name has only its own partitions", nil, on([]int32{1, 2}), protocol.None, [5]int{1, 1, 1, 1, 1}},
	} {
		if step.before != nil {
			step.before()
		}
		a := request[*protocol.AdminResponse](c, controller, step.request)
		c.w.Run(c.w.Now() + 5*time.Second)
		if sizes := c.sizes("u"); a.Error != step.want || sizes != step.sizes {
			t.Errorf("%s: answered %q, and brokers know %v partitions; want %q and %v", step.name, a.Error, sizes, step.want, step.sizes)
		}
	}
	fetched := request[*protocol.FetchResponse](c, "b1", &protocol.FetchRequest{Partition: u0, LeaderEpoch: -1})
	if fetched.Error != protocol.None || len(fetched.Values) > 0 {
		t.Errorf("the new topic has %+v; want nothing of the old one", fetched)
	}
	c.w.Crash("b2")
	c.w.Run(c.w.Now() + 10*time.Second)
	if a := request[*protocol.AdminResponse](c, controller, remove); a.Error != protocol.ReplicaNotAvailable {
		t.Errorf("while a replica is down, a deletion is answered %+v", a)
	}
}
