package kafkacompare

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

const (
	noOpRecord                 = 20
	unregisterControllerRecord = 29
)

// fakeKRaft is a fakeCluster whose metadata is in the log of controller 1, which has two more voters.
type fakeKRaft struct {
	*fakeCluster
	// cutOff has the brokers that no longer follow the log, and isStopped is set if nothing is committed any more.
	cutOff    []*fakeBroker
	isStopped bool
}

func appendBrokerIDs(fields []byte, ids ...int32) []byte {
	fields = kbin.AppendCompactArrayLen(fields, len(ids))
	for _, id := range ids {
		fields = kbin.AppendInt32(fields, id)
	}
	return fields
}

func (c *fakeKRaft) register(id int32, host string, isFenced bool) {
	fields := kbin.AppendInt64(kbin.AppendUuid(kbin.AppendInt32(nil, id), [16]byte{}), 0)
	fields = kbin.AppendCompactString(kbin.AppendCompactString(kbin.AppendCompactArrayLen(fields, 1), "CLIENT"), host)
	fields = append(binary.BigEndian.AppendUint16(fields, 9092), 0, 0, 0) // the security protocol, and no tagged field
	fields = kbin.AppendCompactNullableString(kbin.AppendCompactArrayLen(fields, 0), nil)
	c.controller.commit(registerBrokerRecord, kbin.AppendBool(fields, isFenced))
}

// setOrders changes orders-0 in the log, and in the brokers that follow it.
func (c *fakeKRaft) setOrders(leader, epoch int32, replicas, isr []int32, adding ...int32) {
	fields := kbin.AppendUuid(kbin.AppendInt32(nil, 0), [16]byte{1})
	fields = appendBrokerIDs(appendBrokerIDs(appendBrokerIDs(appendBrokerIDs(fields, replicas...), isr...)), adding...)
	c.controller.commit(partitionRecord, kbin.AppendInt32(kbin.AppendInt32(kbin.AppendInt32(fields, leader), epoch), 0))
	for _, broker := range c.following() {
		broker.topics[0].Partitions = []kmsg.MetadataResponseTopicPartition{{Leader: leader, LeaderEpoch: epoch, Replicas: replicas, ISR: isr}}
		broker.ledTopic = ""
		if broker.id == leader {
			broker.ledTopic = "orders"
		}
	}
}

func (c *fakeKRaft) following() []*fakeBroker {
	return slices.DeleteFunc([]*fakeBroker{c.b1(), c.b2()}, func(b *fakeBroker) bool { return slices.Contains(c.cutOff, b) })
}

func newFakeKRaft(t *testing.T, hasControllers bool) *fakeKRaft {
	c := &fakeKRaft{fakeCluster: newFakeCluster(t)}
	c.controller = &fakeController{t: t, id: 1, epoch: 7, voters: map[int32][2]time.Duration{1: {}, 2: {}, 3: {}}}
	c.configure = func(o *Options) {
		o.ConnectZooKeeper = nil
		if !hasControllers {
			o.Controllers = nil
		}
	}
	c.register(1, "b1", false)
	c.register(2, "b2", false)
	c.controller.commit(topicRecord, topicFields("orders", 1))
	c.setOrders(1, 4, []int32{1, 2}, []int32{1, 2})
	c.tick()
	return c
}

func (c *fakeKRaft) tick() {
	if !c.isStopped {
		c.controller.commit(noOpRecord, nil)
	}
	for _, broker := range c.following() {
		broker.offset = c.controller.highWatermark - 1
		broker.quorum = c.controller
	}
}

func (c *fakeKRaft) cut(brokers ...*fakeBroker) {
	c.cutOff = brokers
	for _, broker := range brokers {
		broker.quorum = nil
	}
}

// deposeBroker1 cuts off the leader of orders-0, fences it, and moves its replica away. Broker 2 then no longer names it.
func (c *fakeKRaft) deposeBroker1() {
	c.cut(c.b1())
	c.register(1, "b1", true)
	c.setOrders(2, 5, []int32{2}, []int32{2})
	c.b2().brokers = c.b2().brokers[1:]
	c.b2().registered = []kmsg.DescribeClusterResponseBroker{{NodeID: 1, Host: "b1", Port: 9092, IsFenced: true}, {NodeID: 2, Host: "b2", Port: 9092}}
	c.roster = Roster{Addresses: map[int32]string{2: "b2:9092"}}
}

// Each case has the same answer with --controllers and with the brokers alone.
func TestTheQuorumAndFencedBrokers(t *testing.T) {
	late := func(fetched, caughtUp time.Duration, voters ...int32) func(*fakeKRaft) {
		return func(c *fakeKRaft) {
			for _, id := range voters {
				c.controller.voters[id] = [2]time.Duration{fetched, caughtUp}
			}
		}
	}
	for _, test := range []struct {
		name   string
		change func(*fakeKRaft)
		want   string
	}{
		{"healthy", func(*fakeKRaft) {}, "PASS: "},
		{"an idle log that gets no empty records", func(c *fakeKRaft) { c.isStopped = true }, "PASS: "},
		{"a controller is unregistered", func(c *fakeKRaft) { c.controller.commit(unregisterControllerRecord, kbin.AppendInt32(nil, 4)) }, "PASS: "},
		{"a voter is gone", late(time.Hour, time.Hour, 3), "UNDECIDED: the quorum has no spare voter: controller 3 has not fetched the log for at least 1h0m0s"},
		{"a voter is behind", late(0, time.Hour, 3), "UNDECIDED: the quorum has no spare voter: controller 3 has been behind for at least 1h0m0s"},
		{"one of five voters is gone", func(c *fakeKRaft) {
			late(0, 0, 4, 5)(c)
			late(time.Hour, time.Hour, 3)(c)
		}, "UNDECIDED: the quorum can lose only 1 more voter: controller 3"},
		{"a leader without a majority does not resign", func(c *fakeKRaft) {
			late(time.Hour, time.Hour, 2, 3)(c)
			c.isStopped = true
		}, "FAIL: there is no active controller: only 1 of 3 voters follow controller 1"},
		{"no leader", func(c *fakeKRaft) {
			c.controller.follows = &kmsg.FetchResponseBroker{NodeID: -1}
			c.cut(c.b1(), c.b2())
			c.isStopped = true
		}, "FAIL: there is no active controller that the brokers reach"},
		{"no broker fetches", func(c *fakeKRaft) { c.cutOff = []*fakeBroker{c.b1(), c.b2()} }, "FAIL: no broker follows the metadata log"},
		{"the voters are hidden", func(c *fakeKRaft) { c.controller.mayNotDescribe = true },
			"PASS, without: the voters of the quorum, because "},
		{"a fenced broker still leads", (*fakeKRaft).deposeBroker1, "FAIL: broker 1 is behind "},
		{"a fenced broker is gone", func(c *fakeKRaft) {
			c.register(4, "b4", true)
			c.b1().registered = []kmsg.DescribeClusterResponseBroker{{NodeID: 4, Host: "b4", Port: 9092, IsFenced: true}}
		}, "UNDECIDED: broker 4 has been a registration without a broker for at least "},
		{"its address has passed to another broker", func(c *fakeKRaft) {
			c.register(4, "b1", true)
			c.b1().registered = []kmsg.DescribeClusterResponseBroker{{NodeID: 4, Host: "b1", Port: 9092, IsFenced: true}}
		}, "UNDECIDED: broker 4 has been a registration without a broker for at least "},
		{"KRaft leaves no stray log", func(c *fakeKRaft) { c.b2().logs["old"] = 0 }, "FAIL: divergent: broker 2 still has a replica of old-0, which was deleted"},
		{"a fenced broker knows it", func(c *fakeKRaft) {
			c.register(2, "b2", true)
			c.setOrders(1, 4, []int32{1, 2}, []int32{1})
			c.b1().brokers = c.b1().brokers[:1]
			c.b2().brokers = c.b2().brokers[:1]
		}, "UNDECIDED: broker 2 has been fenced for at least"},
		{"a partition has no leader", func(c *fakeKRaft) { c.setOrders(-1, 5, []int32{1, 2}, []int32{}) }, "UNDECIDED: orders-0 has had no leader for at least "},
	} {
		for _, hasControllers := range []bool{true, false} {
			inBubble(t, fmt.Sprint(test.name, ", controllers: ", hasControllers), func(t *testing.T) {
				c := newFakeKRaft(t, hasControllers)
				test.change(c)
				v := c.watchFor(60, c.tick)
				c.expectOutcome(v, test.want)
				if c.cutOff != nil && slices.ContainsFunc(v.Differences, func(d kafkameta.Difference) bool { return d.Class != kafkameta.Lag }) {
					t.Errorf("a broker that is cut off only lags, but got %v", v.Wrong)
				}
			})
		}
	}
}

func TestTheLogAloneShowsAFencedBrokerAndAReassignment(t *testing.T) {
	inBubble(t, "before Kafka 4.0", func(t *testing.T) {
		c := newFakeKRaft(t, true)
		c.deposeBroker1()
		c.b2().registered = nil
		expectCauses(t, c.watchFor(50, c.tick), "broker 1 is behind the metadata log; broker 1 still acts as the leader of orders-0, which broker 2 leads")
	})
	inBubble(t, "a reassignment to a fenced broker", func(t *testing.T) {
		c := newFakeKRaft(t, true)
		c.register(4, "b4", true)
		c.setOrders(1, 4, []int32{1, 2, 4}, []int32{1, 2}, 4)
		c.roster = Roster{Addresses: map[int32]string{1: "b1:9092", 2: "b2:9092", 4: ""}, Unlocated: map[int32]bool{4: true}}
		time.Sleep(time.Hour)
		v := c.watchFor(0, c.tick)
		c.expectOutcome(v, "UNDECIDED: the metadata of broker 4 was not compared, because it did not answer")
		want := "the reassignment of orders-0 has been open for at least 1h0m0s, and waits for broker 4"
		if len(v.Reservations) != 1 || v.Reservations[0].Text != want {
			t.Errorf("got %+v, want %q", v.Reservations, want)
		}
	})
}

func TestABrokerWithoutAnAddressIsNotSaidToBeSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeKRaft(t, false)
		c.roster = Roster{Addresses: map[int32]string{1: "b1:9092", 2: "b2:9092", 9: ""}, Unlocated: map[int32]bool{9: true}}
		c.expectOutcome(c.watchFor(1, c.tick), "UNDECIDED: the metadata of broker 9 was not compared, because no address of its own is known")
	})
}

func TestTheWatchFindsTheLeader(t *testing.T) {
	for name, formerLeader := range map[string]*fakeController{
		"a follower names it":        {epoch: 7, follows: &kmsg.FetchResponseBroker{NodeID: 1, Host: "elsewhere", Port: 9093}},
		"only the brokers know it":   {isDown: true},
		"a candidate has gone ahead": {epoch: 40, follows: &kmsg.FetchResponseBroker{NodeID: -1}},
	} {
		inBubble(t, name, func(t *testing.T) {
			c := newFakeKRaft(t, true)
			formerLeader.t = t
			c.otherControllers = map[string]*fakeController{"old:9093": formerLeader}
			c.configure = func(o *Options) {
				o.ConnectZooKeeper = nil
				o.Controllers = []string{"old:9093"}
			}
			c.expectOutcome(c.watchFor(2, c.tick), "PASS: the metadata log and 2 brokers agree")
		})
	}
}

func TestASecondLeaderRaisesAnAlarmOnlyIfItStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeKRaft(t, true)
		deposed := &fakeController{t: t, id: 2, epoch: 6}
		c.otherControllers = map[string]*fakeController{"c2:9093": deposed}
		c.namedControllers = []string{"c2:9093", "the-first-under-another-name:9093"}
		const finding = "there is more than one active controller: controller 1 leads in epoch 7 and controller 2 leads in epoch 6"
		c.expectOutcome(c.watchFor(10, c.tick), "UNDECIDED: "+finding)
		c.expectOutcome(c.watchFor(40, c.tick), "FAIL: "+finding)
		deposed.follows = &kmsg.FetchResponseBroker{NodeID: 1}
		c.expectOutcome(c.watchFor(1, c.tick), "PASS: ")
		if got := c.describeSymptoms(); got != "causes: [], unresolved: []" {
			t.Error(got)
		}
	})
}

func TestABrokerWithAnotherLogGetsItsOwnExplanation(t *testing.T) {
	// Of two brokers alone, either may have the other log.
	for hasControllers, want := range map[bool]string{true: "__cluster_metadata-0", false: "The cause is unknown"} {
		inBubble(t, fmt.Sprint("controllers: ", hasControllers), func(t *testing.T) {
			c := newFakeKRaft(t, hasControllers)
			c.b2().topics = nil
			c.b2().logs = map[string]int64{}
			explanations := kafkameta.Explanations(c.watchFor(50, c.tick).Differences)
			if len(explanations) != 1 || !strings.Contains(explanations[0], want) {
				t.Errorf("got %q", explanations)
			}
		})
	}
}

func TestTheControllerWithZooKeeper(t *testing.T) {
	for want, change := range map[string]func(*fakeCluster){
		"no active controller: the znode /controller does not exist":                func(c *fakeCluster) { delete(c.zooKeeper.data, "/controller") },
		"no active controller: /controller names broker 9, which is not registered": setZnode("/controller", `{"brokerid":9}`),
		"no active controller: /controller names broker 2, which does not claim":    setZnode("/controller", `{"brokerid":2}`),
		"more than one active controller: broker 2 claims that role":                func(c *fakeCluster) { c.b2().controller = 2 },
	} {
		inBubble(t, want, func(t *testing.T) {
			c := newFakeCluster(t)
			change(c)
			c.expectOutcome(c.watchFor(50, nil), "FAIL: there is "+want)
		})
	}
}

func TestBrokersAreNotBlamedIfTheControllerHasLostItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeKRaft(t, true)
		c.b1().addTopic("forgotten")
		c.b2().addTopic("forgotten")
		explanations := kafkameta.Explanations(c.watchFor(50, c.tick).Differences)
		if len(explanations) != 1 || !strings.Contains(explanations[0], "This controller has lost its log") {
			t.Errorf("got %q", explanations)
		}
	})
}

func TestOnceWaitsUntilAStoppedVoterWouldShow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeKRaft(t, true)
		c.watchFor(0, c.tick)
		isReadyAtOnce := c.watch.IsReady()
		c.watchFor(1, c.tick)
		if isReadyAtOnce || !c.watch.IsReady() {
			t.Errorf("ready after one pass: %t, and after two seconds: %t", isReadyAtOnce, c.watch.IsReady())
		}
	})
}

func TestARunningWatchTellsOnceOfWhatIsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeKRaft(t, true)
		expectLines := func(seconds int, want ...string) {
			t.Helper()
			c.watchFor(seconds, c.tick)
			lines := c.watch.TakeLines()
			if !slices.EqualFunc(lines, want, strings.HasPrefix) {
				t.Errorf("got %q, want %q", lines, want)
			}
		}
		expectLines(1, "phase: kraft", "comparing the metadata log and 2 brokers")
		c.controller.voters[3] = [2]time.Duration{time.Minute, time.Minute}
		c.register(4, "b4", true)
		expectLines(20, "the quorum has no spare voter")
		expectLines(40, "broker 4 has been a registration without a broker")
		c.controller.isDown = true
		expectLines(2, "the metadata log was not compared")
		c.controller.isDown = false
		c.controller.voters[3] = [2]time.Duration{}
		expectLines(2, "phase: kraft", "comparing the metadata log and 2 brokers", "all voters fetch the log again")
	})
}

func TestTheQuorumAtTheEndOfARun(t *testing.T) {
	const pass = "PASS: the metadata log and 2 brokers"
	loseVoter := func(c *fakeKRaft) { c.controller.voters[3] = [2]time.Duration{time.Hour, time.Hour} }
	for _, test := range []struct {
		name           string
		hasControllers bool
		// change is called before each pass.
		change func(c *fakeKRaft, elapsed time.Duration)
		want   string
	}{
		{"healthy", true, func(*fakeKRaft, time.Duration) {}, pass},
		{"a voter never fetches", true, func(c *fakeKRaft, _ time.Duration) { loseVoter(c) },
			"FAIL: the quorum has no spare voter: controller 3 has not fetched the log"},
		{"a voter returns late from a long fault", true, func(c *fakeKRaft, elapsed time.Duration) {
			loseVoter(c)
			if elapsed > 30*time.Second {
				c.controller.voters[3] = [2]time.Duration{}
			}
		}, pass},
		{"a voter does not answer us either", true, func(c *fakeKRaft, _ time.Duration) {
			loseVoter(c)
			c.otherControllers["c3:9093"].isDown = true
		}, "UNDECIDED: the quorum has no spare voter"},
		{"somebody else's voter is down", false, func(c *fakeKRaft, _ time.Duration) { loseVoter(c) }, "PASS without a voter (the quorum has no spare voter"},
		{"a voter was not added again", true, func(c *fakeKRaft, _ time.Duration) { delete(c.controller.voters, 3) },
			"FAIL: the quorum has 2 voters instead of 3"},
		{"two controllers lead", true, func(c *fakeKRaft, _ time.Duration) { c.otherControllers["c3:9093"].follows = nil },
			"FAIL: there is more than one active controller"},
		{"no broker fetches", true, func(c *fakeKRaft, _ time.Duration) { c.cutOff = []*fakeBroker{c.b1(), c.b2()} }, "FAIL: no broker follows the metadata log"},
		{"the brokers reach no controller, and we cannot ask one", false, func(c *fakeKRaft, _ time.Duration) {
			c.cut(c.b1(), c.b2())
			c.isStopped = true
		}, "UNDECIDED: the active controller did not describe its quorum"},
		{"the voters are hidden", true, func(c *fakeKRaft, _ time.Duration) { c.controller.mayNotDescribe = true }, "PASS without the voters of the quorum"},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeKRaft(t, test.hasControllers)
			c.otherControllers = map[string]*fakeController{"c3:9093": {t: t, id: 3, epoch: 7, follows: &kmsg.FetchResponseBroker{NodeID: 1}}}
			r := &endedRun{Cluster: Cluster{Options: c.options(), Gate: inflight.New(), Brokers: map[int32]string{1: "b1:9092", 2: "b2:9092"}}}
			r.OwnTopics = func(string) bool { return true }
			if test.hasControllers {
				r.Controllers = append(r.Controllers, "c3:9093")
				r.VoterCount = 3
			}
			r.betweenPasses = func(elapsed time.Duration) {
				test.change(c, elapsed)
				c.tick()
			}
			for range minMissedRecords + 1 {
				r.betweenPasses(0)
			}
			settled, _ := r.compare(t.Context())
			if got := outcomeOf(settled); !strings.HasPrefix(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
