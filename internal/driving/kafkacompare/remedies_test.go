package kafkacompare

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

func TestARestartIsAdvisedOnlyIfItIsSafe(t *testing.T) {
	const restart = "Restart broker 2, with a controlled shutdown."
	for _, test := range []struct {
		name   string
		change func(*fakeCluster)
		want   string
	}{
		{"one broker has a revoked ACL", func(*fakeCluster) {}, restart},
		{"ZooKeeper may have lost the ACL", func(c *fakeCluster) { c.b1().readers = c.b2().readers }, kafkameta.NoSafeRemedy},
		{"ZooKeeper is not compared", func(c *fakeCluster) { c.configure = withoutZooKeeper }, kafkameta.NoSafeRemedy},
		{"there is no controller", func(c *fakeCluster) { delete(c.zooKeeper.data, "/controller") }, kafkameta.NoSafeRemedy},
		{"a replica is out of sync", func(c *fakeCluster) { c.assign([]int32{1, 2}, []int32{1}) }, kafkameta.NoSafeRemedy},
		{"the broker has a stale config too", func(c *fakeCluster) { c.b2().defaults = map[string]string{"log.retention.ms": "5"} }, kafkameta.NoSafeRemedy},
		{"its configs are hidden", func(c *fakeCluster) { c.b2().mayNotDescribeConfigs = true }, kafkameta.NoSafeRemedy},
		{"only some topics are compared", func(c *fakeCluster) {
			c.configure = func(o *Options) { o.Topics = regexp.MustCompile("orders") }
		}, kafkameta.NoSafeRemedy},
		{"the groups stay where they are", (*fakeCluster).addStoredOffsetsTopic, restart},
		{"a restart would move groups", func(c *fakeCluster) {
			c.addStoredOffsetsTopic()
			c.b1().offsetsPartitions = 1
			c.b2().offsetsPartitions = 1
		}, kafkameta.NoSafeRemedy},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			c.b2().readers = []string{"bob"}
			test.change(c)
			causes := c.watchFor(70, nil).Causes
			if len(causes) == 0 {
				t.Fatal("nothing was found")
			}
			for _, cause := range causes {
				if cause.Remedy != test.want {
					t.Errorf("%s: the remedy is %q, want %q", cause.Text, cause.Remedy, test.want)
				}
			}
		})
	}
}

// addStoredOffsetsTopic is like addOffsetsTopic, and gives ZooKeeper the topic too.
func (c *fakeCluster) addStoredOffsetsTopic() {
	c.addOffsetsTopic()
	const topic = "/brokers/topics/__consumer_offsets"
	c.zooKeeper.data[topic] = `{"partitions":{"0":[1],"1":[2]},"topic_id":"AgAAAAAAAAAAAAAAAAAAAA"}`
	for _, broker := range c.brokers {
		broker.topics[1].TopicID = [16]byte{2}
	}
	c.zooKeeper.data[topic+"/partitions/0/state"] = `{"controller_epoch":3,"leader":1,"leader_epoch":0,"isr":[1]}`
	c.zooKeeper.data[topic+"/partitions/1/state"] = `{"controller_epoch":3,"leader":2,"leader_epoch":0,"isr":[2]}`
}

func TestAHangAtTheEndOfARunIsAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newEndedRun(t)
		send := func(kind string, handle func(context.Context)) {
			request := inflight.Request{Node: "b2:9092", Kind: kind, Name: kind, Timeout: time.Second}
			_, _ = inflight.Send(t.Context(), r.Gate, request, func(ctx context.Context) (struct{}, error) {
				handle(ctx)
				return struct{}{}, nil
			})
		}
		answerAtOnce := func(time.Duration) { send("ApiVersions", func(context.Context) {}) }
		send("ListOffsets", func(ctx context.Context) { <-ctx.Done() })
		answerAtOnce(0)
		time.Sleep(time.Second)
		answerAtOnce(0)
		r.betweenPasses = answerAtOnce
		result, _ := r.compare(t.Context())
		if !result.Differs() || !strings.HasPrefix(result.Finding(), "b2 hangs: it has left ListOffsets unanswered for at least 35s") {
			t.Errorf("got %+v", result)
		}
	})
}
