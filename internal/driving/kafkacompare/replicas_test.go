package kafkacompare

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

func (c *fakeCluster) b1() *fakeBroker { return c.brokers["b1:9092"] }
func (c *fakeCluster) b2() *fakeBroker { return c.brokers["b2:9092"] }

func withoutZooKeeper(o *Options) { o.ConnectZooKeeper = nil }

// Each case has the same answer with ZooKeeper and with the brokers alone.
func TestWhatBrokersDoWhileTheirMetadataAgrees(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*fakeCluster)
		want   string
	}{
		{"healthy", func(*fakeCluster) {}, "PASS: "},
		{"a second leader", func(c *fakeCluster) { c.b2().ledTopic = "orders" }, "FAIL: divergent: broker 2 still acts as the leader of orders-0, which broker 1 leads"},
		{"no leader acts", func(c *fakeCluster) { c.b1().ledTopic = "" }, "FAIL: divergent: broker 1 does not act as the leader of orders-0"},
		{"the leader has an old epoch", func(c *fakeCluster) { c.b1().hasOldEpoch = true }, "FAIL: divergent: broker 1 does not act as the leader of orders-0"},
		{"a second leader whose logs are hidden", func(c *fakeCluster) {
			c.assign([]int32{1}, []int32{1})
			c.b2().logs = nil
			c.b2().ledTopic = "orders"
		}, "FAIL: divergent: broker 2 still acts as the leader"},
		{"a stray log", func(c *fakeCluster) { c.b2().logs["old"] = 0 }, "PASS, with the note: broker 2 has kept a log of old-0 for at least 1m10s"},
		{"a missing log", func(c *fakeCluster) { c.b2().logs = map[string]int64{} }, "FAIL: divergent: broker 2 has not created the assigned replica of orders-0"},
		{"another topic id", func(c *fakeCluster) { c.b2().hasOtherID = true }, "FAIL: divergent: broker 2 has another topic id on disk for orders-0"},
		{"a short ISR", func(c *fakeCluster) { c.assign([]int32{1, 2}, []int32{1}) }, "FAIL: divergent: broker 2 is up, but never joined the ISR of orders-0"},
		{"a short ISR beside a broker that is gone", func(c *fakeCluster) { c.assign([]int32{1, 2, 7}, []int32{1}) }, "FAIL: divergent: broker 2 is up, but never joined"},
		{"an observer", func(c *fakeCluster) {
			c.assign([]int32{1, 2}, []int32{1})
			c.b2().isConfluent = true
		}, "PASS, with the note: broker 2 is outside the ISR of orders-0, although it has all records"},
		{"an observer that copies nothing", func(c *fakeCluster) {
			c.assign([]int32{1, 2}, []int32{1})
			c.b2().isConfluent = true
			c.b1().logs["orders"]++
		}, "FAIL: divergent: broker 2 is up, but never joined the ISR of orders-0"},
		{"a refusal that looks like no logs", func(c *fakeCluster) {
			c.b1().listsNoLogs = true
			c.b2().listsNoLogs = true
		}, "PASS, without: the replicas on disk, because this user lacks the ACL Describe"},
		{"the log of a hidden topic is not stray", func(c *fakeCluster) {
			c.b2().logs["secret"] = 0
			c.b2().denied = "secret"
		}, "UNDECIDED: this user may not describe 1 topic, such as secret"},
		{"hidden logs", func(c *fakeCluster) { c.b1().logs = nil }, "PASS, without: the replicas on disk of broker 1, because this user lacks the ACL Describe"},
		{"a failed disk that the metadata knows of", func(c *fakeCluster) {
			c.assign([]int32{1, 2}, []int32{1})
			c.b2().hasOfflineFolder = true
			c.b2().topics[0].Partitions[0].OfflineReplicas = []int32{2}
		}, "UNDECIDED: the replicas on disk of broker 2 were not checked, because a log folder is offline"},
	} {
		for suffix, configure := range map[string]func(*Options){"": nil, " without ZooKeeper": withoutZooKeeper} {
			inBubble(t, test.name+suffix, func(t *testing.T) {
				c := newFakeCluster(t)
				c.configure = configure
				test.change(c)
				v := c.watchFor(70, nil)
				c.expectOutcome(v, test.want)
				if len(v.Differences) > 1 {
					t.Errorf("one cause has several differences: %v", v.Wrong)
				}
				hasAlarm := c.watch.Verdict(true).Wrong != nil
				if hasAlarm != (v.Wrong != nil) {
					t.Errorf("alarm: %t, but the verdict has %v", hasAlarm, v.Wrong)
				}
			})
		}
	}
}

func TestAnotherTopicIDIsTheOnlyFindingOnItsPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		c.assign([]int32{1, 2}, []int32{1})
		c.b1().hasOtherID = true
		c.b1().hasOldEpoch = true
		v := c.watchFor(70, nil)
		if len(v.Differences) != 1 || v.Differences[0].Item.Field != kafkameta.FieldReplicaTopicID {
			t.Errorf("got %v", v.Wrong)
		}
	})
}

func TestARefusedCheckIsNamedAndNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		c.b1().mayNotRead = true
		c.b1().logs = nil
		var v Verdict
		for range 5 {
			v = c.watchFor(1, nil)
		}
		holds := describePass(v)
		isNamed := slices.Contains(v.NotChecked, "the topic ids on disk of 1 topic in broker 1, because this user lacks the ACL Read")
		if strings.Contains(holds, "on disk") || !strings.Contains(holds, "acting leaders") || !isNamed || c.b1().refusals != 2 {
			t.Errorf("got %q and %q after %d refusals", holds, v.NotChecked, c.b1().refusals)
		}
	})
}

// addSecondTopic adds a topic that is like orders, in the brokers only.
func (c *fakeCluster) addSecondTopic(name string) {
	for _, broker := range c.brokers {
		broker.topics = append(broker.topics, kmsg.MetadataResponseTopic{Topic: &name, Partitions: broker.topics[0].Partitions})
		broker.logs[name] = 0
	}
	c.b1().followsMetadata = true
}

func TestABrokerThatCatchesUpInTurnsRaisesNoAlarmUntilItStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		c.configure = withoutZooKeeper
		c.assign([]int32{1, 2}, []int32{1})
		c.addSecondTopic("waits-for-its-turn")
		v := c.watchFor(200, func() { c.b2().logs["orders"]++ })
		c.expectOutcome(v, "PASS, with the note: broker 2 is still catching up on orders-0 and waits-for-its-turn-0")
		if !c.watch.IsReady() {
			t.Error("--once would wait for the end of the reassignment")
		}
		c.expectOutcome(c.watchFor(20, nil), "UNDECIDED: 2 items differed")
		c.expectOutcome(c.watchFor(50, nil), "FAIL: divergent: broker 2 is up, but never joined the ISR of orders-0 (and 1 more partition)")
	})
}

func (c *fakeCluster) removeLeader() {
	c.zooKeeper.data[ordersState] = `{"controller_epoch":3,"leader":-1,"leader_epoch":4,"isr":[1,2]}`
	c.b1().topics[0].Partitions[0].Leader = -1
	c.b2().topics[0].Partitions[0].Leader = -1
	c.b1().ledTopic = ""
}

func TestAQuotaDelaysTheCheckOfTopicIDsOrIsNamed(t *testing.T) {
	const partitions = 300
	for want, change := range map[string]func(*fakeBroker){
		"FAIL: divergent: broker 1 has another topic id on disk for orders-0": func(b *fakeBroker) {
			b.fetchQuota = 80
			b.hasOtherID = true
		},
		"PASS: 2 brokers agree": func(b *fakeBroker) { b.fetchQuota = 80 },
		"UNDECIDED: the topic ids on disk of broker 1 were not checked, because a quota throttles this client": func(b *fakeBroker) { b.fetchQuota = 1 },
	} {
		inBubble(t, want, func(t *testing.T) {
			c := newFakeCluster(t)
			c.configure = withoutZooKeeper
			c.endsWhenReady = true
			for _, broker := range c.brokers {
				broker.followsMetadata = true
				for p := broker.topics[0].Partitions[0]; len(broker.topics[0].Partitions) < partitions; {
					p.Partition++
					broker.topics[0].Partitions = append(broker.topics[0].Partitions, p)
				}
			}
			change(c.b1())
			c.expectOutcome(c.watchFor(60, nil), want)
		})
	}
}

func TestWhatIsStuckInZooKeeperIsNamedWithItsAge(t *testing.T) {
	const reassigning = `{"partitions":{"0":[1,2,9]},"adding_replicas":{"0":[9]},"topic_id":"AQAAAAAAAAAAAAAAAAAAAA"}`
	deleteTopic := func(replicas string) func(*fakeCluster) {
		return func(c *fakeCluster) {
			c.zooKeeper.data["/brokers/topics/old"] = `{"partitions":{"0":` + replicas + `}}`
			c.zooKeeper.data["/admin/delete_topics/old"] = ""
		}
	}
	for _, test := range []struct {
		name   string
		age    time.Duration
		change func(*fakeCluster)
		want   string
	}{
		{"a young deletion", 10 * time.Second, deleteTopic("[1]"), ""},
		{"an old deletion", time.Hour, deleteTopic("[1]"), "the deletion of old has been open for at least 1h0m0s, and waits for the controller"},
		{"a deletion that cannot end", 10 * time.Second, deleteTopic("[1,9]"), "the deletion of old has been open for at least 10s, and waits for broker 9"},
		{"a reassignment", time.Minute, func(c *fakeCluster) {
			c.assign([]int32{1, 2, 9}, []int32{1, 2})
			c.zooKeeper.data["/brokers/topics/orders"] = reassigning
		}, "the reassignment of orders-0 has been open for at least 1m0s, and waits for broker 9"},
		{"no leader", time.Minute, (*fakeCluster).removeLeader, "orders-0 has had no leader for at least 1m0s"},
		{"a registration by hand", time.Minute, func(c *fakeCluster) { c.b2().isDown = true },
			"broker 2 has been a registration without a broker for at least 1m0s: nothing answers, and no process holds the znode"},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			c.zooKeeper.writtenAt = time.Now().Add(-test.age)
			test.change(c)
			v := c.watchFor(0, nil)
			var got string
			for _, reservation := range v.Reservations {
				got += reservation.Text
			}
			if got != test.want || v.Wrong != nil {
				t.Errorf("got %q and %v, want %q", got, v.Wrong, test.want)
			}
			if got != "" && v.Reservations[0].Kind == NoLeader && !slices.Contains(v.Open, got) {
				t.Errorf("a partition without a leader passes")
			}
		})
	}
}

func TestASecondProcessOfABrokerIsFoundAtANamedAddress(t *testing.T) {
	type listing = []kmsg.MetadataResponseBroker
	for _, test := range []struct {
		name   string
		listed listing
		want   string
	}{
		{"a replaced broker", listing{{NodeID: 1, Host: "b1", Port: 9092}, {NodeID: 2, Host: "named", Port: 9092}}, "FAIL: two processes act as broker 2, at b2:9092 and named:9092"},
		{"another listener", listing{{NodeID: 1, Host: "outside", Port: 9092}, {NodeID: 2, Host: "named", Port: 9092}}, "PASS: "},
		{"a load balancer", listing{{NodeID: 1, Host: "b1", Port: 9092}, {NodeID: 2, Host: "b2", Port: 9092}}, "PASS: "},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			c.roster = Roster{Addresses: map[int32]string{1: "b1:9092", 2: "b2:9092"}}
			c.brokers["named:9092"] = &fakeBroker{brokers: test.listed}
			c.configure = func(o *Options) { o.NamedAddresses = []string{"b1:9092", "named:9092", "gone:9092"} }
			c.expectOutcome(c.watchFor(50, nil), test.want)
		})
	}
}
