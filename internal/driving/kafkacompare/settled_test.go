package kafkacompare

import (
	"context"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// endedRun is a fakeCluster at the end of a run whose topic is "orders".
type endedRun struct {
	*fakeCluster
	Cluster
	b1, b2    *fakeBroker
	healedFor time.Duration
	// betweenPasses changes the cluster while the comparison waits.
	betweenPasses func(elapsed time.Duration)
}

func newEndedRun(t *testing.T) *endedRun {
	c := newFakeCluster(t)
	r := &endedRun{fakeCluster: c, b1: c.brokers["b1:9092"], b2: c.brokers["b2:9092"], betweenPasses: func(time.Duration) {}}
	r.Cluster = Cluster{Options: c.options(), Gate: inflight.New(), Brokers: map[int32]string{1: "b1:9092", 2: "b2:9092"}}
	r.ClusterID = ""
	r.BrokerNames = map[int32]string{1: "b1", 2: "b2"}
	r.OwnTopics = func(name string) bool { return strings.HasPrefix(name, "orders") }
	return r
}

func (b *fakeBroker) addTopic(name string) {
	b.topics = append(b.topics, kmsg.MetadataResponseTopic{Topic: &name, Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: 1}}})
}

func (r *endedRun) compare(ctx context.Context) (result *kafkameta.Settled, took time.Duration) {
	began := time.Now()
	result = CompareSettled(ctx, r.Cluster, kafkameta.SettledOptions{
		MaxDelay: 35 * time.Second, HealedFor: r.healedFor, Waiting: func(string) { r.betweenPasses(time.Since(began)) },
	})
	return result, time.Since(began)
}

func outcomeOf(s *kafkameta.Settled) string {
	switch {
	case s.Differs():
		return "FAIL: " + s.Finding()
	case s.HasGaps():
		return "UNDECIDED: " + s.Gaps[0]
	}
	for _, text := range s.NotCompared {
		if !strings.HasSuffix(text, answersFromZooKeeper.Text) { // which every cluster with ZooKeeper has
			return "PASS without " + text
		}
	}
	return "PASS: " + s.CopyNames()
}

func TestTheEndOfARun(t *testing.T) {
	const pass = "PASS: ZooKeeper and 2 brokers"
	for _, test := range []struct {
		name    string
		change  func(*endedRun)
		want    string
		seconds int
	}{
		{"healthy", func(*endedRun) {}, pass, 0},
		{"a deleted topic stays", func(r *endedRun) { r.b2.addTopic("old") }, "FAIL: b2 still lists topic old, which was deleted", 35},
		{"the run has waited already", func(r *endedRun) {
			r.b2.addTopic("old")
			r.healedFor = time.Minute
		}, "FAIL: b2 still lists topic old", 10},
		{"a partition of an earlier topic stays", func(r *endedRun) {
			r.b2.topics[0].Partitions = append(r.b2.topics[0].Partitions, kmsg.MetadataResponseTopicPartition{Partition: 1})
		}, "FAIL: b2 lists 2 partitions of topic orders, but ZooKeeper has 1", 35},
		{"lasting lag", func(r *endedRun) { r.b2.topics[0].Partitions[0].LeaderEpoch = 3 },
			"FAIL: b2 has 1 (epoch 3) as the leader of orders-0, but ZooKeeper has 1 (epoch 4)", 35},
		{"a broker is never told of a move", func(r *endedRun) {
			r.assign([]int32{1}, []int32{1})
			r.b2.ledTopic = "orders"
		}, "FAIL: b2 still acts as the leader of orders-0, which broker 1 leads (and 1 more difference)", 35},
		{"a replica stays", func(r *endedRun) { r.assign([]int32{1}, []int32{1}) },
			"FAIL: b2 still has a replica of orders-0, which is assigned to other brokers", 35},
		{"a replica stays, and only brokers are known", func(r *endedRun) {
			r.assign([]int32{1}, []int32{1})
			r.ConnectZooKeeper = nil
		}, "FAIL: b2 still has a replica of orders-0", 35},
		{"the log of a deleted topic stays", func(r *endedRun) { r.b2.logs["orders-old"] = 0 },
			"FAIL: b2 still has a replica of orders-old-0, which was deleted", 35},
		{"somebody else's stray log", func(r *endedRun) { r.b2.logs["invoices"] = 0 }, pass, 0},
		{"an ISR never fills", func(r *endedRun) { r.assign([]int32{1, 2}, []int32{1}) }, "FAIL: b2 is up, but never joined the ISR of orders-0", 65},
		{"an ISR fills late", func(r *endedRun) {
			r.assign([]int32{1, 2}, []int32{1})
			r.betweenPasses = func(elapsed time.Duration) {
				if elapsed >= time.Minute {
					r.assign([]int32{1, 2}, []int32{1, 2})
				}
			}
		}, pass, 60},
		{"a follower keeps catching up", func(r *endedRun) {
			r.assign([]int32{1, 2}, []int32{1})
			r.betweenPasses = func(time.Duration) { r.b2.logs["orders"]++ }
		}, "UNDECIDED: the copies never agreed on the in-sync replicas of orders-0", 130},
		{"a broker stays fenced, and knows it", func(r *endedRun) {
			r.assign([]int32{1, 2}, []int32{1})
			delete(r.zooKeeper.data, "/brokers/ids/2")
			r.b1.brokers = r.b1.brokers[:1]
			r.b2.brokers = r.b2.brokers[:1]
		}, "FAIL: b2 is up, but never joined the ISR of orders-0", 65},
		{"a replica has another topic id", func(r *endedRun) { r.b2.hasOtherID = true }, "FAIL: b2 has another topic id on disk for orders-0", 35},
		{"a replica is on a broker that is gone", func(r *endedRun) { r.assign([]int32{1, 2, 7}, []int32{1, 2}) }, pass, 0},
		{"a broker does not answer", func(r *endedRun) {
			r.assign([]int32{1, 2}, []int32{1})
			r.b2.isDown = true
		}, "UNDECIDED: the metadata of b2 was not compared", 35},
		{"a broker answers late, and differs", func(r *endedRun) {
			r.b2.isDown = true
			r.b2.addTopic("old")
			r.betweenPasses = func(elapsed time.Duration) { r.b2.isDown = elapsed < 20*time.Second }
		}, "FAIL: b2 still lists topic old", 55},
		{"the logs may not be listed", func(r *endedRun) { r.b2.logs = nil }, "PASS without the replicas on disk of b2", 0},
		{"the topic ids may not be read", func(r *endedRun) { r.b2.mayNotRead = true }, "PASS without the topic ids on disk of 1 topic in b2, because this user lacks the ACL Read", 0},
		{"a partition has no leader", func(r *endedRun) { r.removeLeader() }, "UNDECIDED: orders-0 has had no leader", 35},
		{"an address leads to another broker", func(r *endedRun) { r.brokers["b2:9092"] = r.b1 },
			"UNDECIDED: the metadata of b2 was not compared, because its address leads to b1", 35},
		{"our ZooKeeper is empty", func(r *endedRun) { clear(r.zooKeeper.data) }, "UNDECIDED: ZooKeeper was not compared: /cluster/id does not exist", 35},
		{"a znode is damaged", func(r *endedRun) { r.zooKeeper.data[ordersState] = "{" }, "UNDECIDED: ZooKeeper was not compared", 35},
		{"our ZooKeeper is down", func(r *endedRun) { r.zooKeeper.isDown = true }, "UNDECIDED: ZooKeeper was not compared", 35},
		{"somebody's ZooKeeper never answers", func(r *endedRun) {
			r.zooKeeper.isDown = true
			r.IsStoreForeign = true
		}, "PASS without ZooKeeper", 5},
		{"an ACL hides ZooKeeper", func(r *endedRun) { r.zooKeeper.hiddenPath = "/brokers" }, "PASS without ZooKeeper (an ACL", 0},
		{"a deletion never ends", func(r *endedRun) { r.zooKeeper.data["/admin/delete_topics/orders"] = "" }, "UNDECIDED: topic orders was not compared", 35},
		{"somebody else deletes a topic", func(r *endedRun) {
			r.zooKeeper.data["/brokers/topics/old"] = `{"partitions":{"0":[1]}}`
			r.zooKeeper.data["/admin/delete_topics/old"] = ""
		}, pass, 0},
		{"a topic of somebody else keeps changing", func(r *endedRun) {
			r.b1.addTopic("busy")
			r.b2.addTopic("busy")
			r.b1.topics[1].Partitions[0].LeaderEpoch++
			r.ConnectZooKeeper = nil
			r.betweenPasses = func(time.Duration) {
				r.b1.topics[1].Partitions[0].LeaderEpoch++
				r.b2.topics[1].Partitions[0].LeaderEpoch++
			}
		}, "PASS: 2 brokers", 130},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			r := newEndedRun(t)
			test.change(r)
			result, took := r.compare(t.Context())
			if got := outcomeOf(result); !strings.HasPrefix(got, test.want) || int(took.Seconds()) != test.seconds {
				t.Errorf("got %q after %v, want %q after %d s", got, took, test.want, test.seconds)
			}
			for _, d := range result.Differences {
				if d.Class != kafkameta.Divergent {
					t.Errorf("the %s has the class %s", d.Item, d.Class)
				}
			}
			expectSameAfterStoring(t, result)
		})
	}
}

func expectSameAfterStoring(t *testing.T, result *kafkameta.Settled) {
	t.Helper()
	var stored kafkameta.Settled
	text, err := json.Marshal(result)
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}
	shown := func(s *kafkameta.Settled) []any {
		return []any{outcomeOf(s), kafkameta.NewTable(s.Differences), kafkameta.Explanations(s.Differences)}
	}
	if err != nil || !reflect.DeepEqual(shown(&stored), shown(result)) {
		t.Errorf("got %v and %v from run.json, want %v", shown(&stored), err, shown(result))
	}
}

func TestAPartitionHasTheNameThatTheReportUses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newEndedRun(t)
		r.assign([]int32{1, 2}, []int32{1})
		result, _ := r.compare(t.Context())
		named := result.WithAliases(map[string]string{"orders-0": "partition 0"})
		if got, want := named.Finding(), "b2 is up, but never joined the ISR of partition 0"; got != want || result.Finding() == want {
			t.Errorf("got %q from %q, want %q", got, result.Finding(), want)
		}
		expectSameAfterStoring(t, named)
	})
}

func TestAnInterruptedComparisonHasNoResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newEndedRun(t)
		r.b2.addTopic("old")
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if result, _ := r.compare(ctx); result != nil {
			t.Errorf("got %+v", result)
		}
	})
}
