package kafkacompare

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// expectCauses checks a verdict's defects. Each text has a part of the headline, and then of each effect, separated by "; ".
func expectCauses(t *testing.T, v Verdict, want ...string) {
	t.Helper()
	matches := func(cause kafkameta.Cause, text string) bool {
		return slices.EqualFunc(append([]string{cause.Text}, cause.Effects...), strings.Split(text, "; "), strings.Contains)
	}
	if !slices.EqualFunc(v.Causes, want, matches) {
		t.Errorf("got %q, want %q", v.Wrong, want)
	}
}

func (c *fakeKRaft) setConfig(resourceType int8, resource, key, value string) {
	fields := kbin.AppendCompactString(kbin.AppendCompactString(kbin.AppendInt8(nil, resourceType), resource), key)
	c.controller.commit(configRecord, kbin.AppendCompactNullableString(fields, &value))
}

// setFetchers sets a config for all brokers. Some of them do not apply it.
func (c *fakeKRaft) setFetchers(refusing ...*fakeBroker) {
	c.setConfig(4, "", "num.replica.fetchers", "4")
	for _, broker := range c.following() {
		broker.defaults = map[string]string{"num.replica.fetchers": "4"}
	}
	for _, broker := range refusing {
		broker.runsWith = map[string]string{"num.replica.fetchers": "1"}
	}
}

func (c *fakeKRaft) setTopicConfig(key, stored, parsed string) {
	c.setConfig(2, "orders", key, stored)
	for _, broker := range c.following() {
		broker.topicConfigs = map[string]string{key: parsed}
	}
}

func TestWhatElseBrokersKnow(t *testing.T) {
	const pass = "; topic configs, broker configs, ACLs, quotas;"
	for _, test := range []struct {
		name   string
		change func(*fakeKRaft)
		// want is the outcome with --controllers, and alone the outcome without, if that is another.
		want, alone string
	}{
		{"a config that all apply", func(c *fakeKRaft) { c.setFetchers() }, pass, ""},
		{"one broker drops it", func(c *fakeKRaft) { c.setFetchers(c.b1()) }, "broker 1 runs with 1 as the config num.replica.fetchers of all brokers, but the metadata", ""},
		{"all brokers drop it", func(c *fakeKRaft) { c.setFetchers(c.b1(), c.b2()) }, "broker 1 and broker 2 run with 1", ""},
		{"another spelling", func(c *fakeKRaft) { c.setTopicConfig("cleanup.policy", "delete, compact", "delete,compact") }, pass, ""},
		{"a topic config that Kafka has removed", func(c *fakeKRaft) { c.setConfig(2, "orders", "message.format.version", "2.8") }, pass, ""},
		{"a topic config that all lack", func(c *fakeKRaft) { c.setConfig(2, "orders", "retention.ms", "5") }, "differ from the metadata log on the config retention.ms", pass},
		{"an ACL of one broker", func(c *fakeKRaft) { c.b2().readers = []string{"bob"} }, "broker 2 differs from the metadata log on the ACL (Allow User:bob Read)", "The cause is unknown"},
		{"a quota of one broker", func(c *fakeKRaft) { c.b2().quota = 5 }, "broker 2 differs from the metadata log on the quota", "The cause is unknown"},
		{"a secret", func(c *fakeKRaft) { c.b2().defaults = map[string]string{"plugin.key": "top-secret"} }, "the config plugin.key", ""},
		{"no permission", func(c *fakeKRaft) {
			c.b1().mayNotDescribeConfigs = true
			c.b2().mayNotDescribeConfigs = true
		}, "; ACLs, quotas;", ""},
	} {
		for _, hasControllers := range []bool{true, false} {
			inBubble(t, test.name, func(t *testing.T) {
				c := newFakeKRaft(t, hasControllers)
				test.change(c)
				v := c.watchFor(50, c.tick)
				got := describePass(v)
				if len(v.Causes) > 0 || v.Open != nil || v.Reservations != nil {
					got = strings.Join(slices.Concat(v.Wrong, v.Open, kafkameta.Explanations(v.Differences)), "; ")
				}
				for _, d := range v.Differences {
					got += d.Values()
				}
				want := test.want
				if !hasControllers && test.alone != "" {
					want = test.alone
				}
				if !strings.Contains(got, want) || len(v.Causes) > 1 || strings.Contains(got, "top-secret") {
					t.Errorf("with controllers: %t: got %q, want %q", hasControllers, got, want)
				}
			})
		}
	}
}

func TestTheBrokerWithTheOldPartitionCountIsNamed(t *testing.T) {
	for _, stale := range [][]string{nil, {"b1:9092"}, {"b2:9092"}, {"b1:9092", "b2:9092"}} {
		inBubble(t, strings.Join(stale, ","), func(t *testing.T) {
			c := newFakeCluster(t)
			c.configure = withoutZooKeeper
			c.addOffsetsTopic()
			for _, address := range stale {
				c.brokers[address].offsetsPartitions = 1
			}
			v := c.watchFor(50, nil)
			if len(stale) != 1 {
				c.expectOutcome(v, "PASS: ")
				return
			}
			expectCauses(t, v, "split brain")
			if cause := v.Causes[0]; !strings.Contains(cause.Text, "broker "+stale[0][1:2]) || cause.Remedy != kafkameta.NoSafeRemedy {
				t.Errorf("got %+v", cause)
			}
		})
	}
}

// Java's hash of "billing" is -109829509.
func TestAKeyHasThePartitionThatJavaGivesIt(t *testing.T) {
	if got := partitionOfKey("billing", 50); got != 9 {
		t.Errorf("got %d", got)
	}
}

func TestOneDefectIsOneCause(t *testing.T) {
	addInvoices := func(c *fakeCluster, knownTo ...*fakeBroker) {
		for _, broker := range knownTo {
			broker.topics = append(broker.topics, kmsg.MetadataResponseTopic{Topic: new("invoices"), Partitions: broker.topics[0].Partitions})
		}
		c.b1().logs["invoices"] = 1
		c.b2().logs["invoices"] = 1
	}
	for _, test := range []struct {
		name   string
		change func(*fakeCluster)
		want   []string
	}{
		{"ZooKeeper is restored", func(c *fakeCluster) {
			addInvoices(c, c.b1(), c.b2())
			c.zooKeeper.data[ordersState] = `{"controller_epoch":3,"leader":1,"leader_epoch":2,"isr":[1,2]}`
			delete(c.zooKeeper.data, "/controller")
		}, []string{"ZooKeeper has gone back, as after a restore: it lacks topic invoices and the newest leader of orders-0; no active controller; differ from ZooKeeper"}},
		{"and a broker is restarted", func(c *fakeCluster) { addInvoices(c, c.b2()) }, []string{"it lacks topic invoices; broker 2 differs from ZooKeeper"}},
		{"a broker has missed a deletion", func(c *fakeCluster) {
			addInvoices(c, c.b2())
			delete(c.b1().logs, "invoices")
		}, []string{"broker 2 differs from ZooKeeper on topic invoices"}},
		{"a follower cannot follow a leader that is behind", func(c *fakeCluster) {
			c.assign([]int32{1, 2}, []int32{1})
			c.b1().addTopic("old")
		}, []string{"broker 1 differs from ZooKeeper on topic old; broker 2 is up, but never joined"}},
		{"two defects", func(c *fakeCluster) {
			c.b1().addTopic("old")
			c.b2().hasOtherID = true
		}, []string{"broker 1 differs from ZooKeeper on topic old", "broker 2 has another topic id"}},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			test.change(c)
			v := c.watchFor(70, nil)
			expectCauses(t, v, test.want...)
			if v.Reservations != nil {
				t.Errorf("a log is called stray while a copy has its topic: %v", v.Reservations)
			}
		})
	}
}

func TestAMetadataLogThatGrowsBehindTheBrokersHasGoneBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeKRaft(t, true)
		c.cut(c.b1(), c.b2())
		c.b1().offset = 30
		c.b2().offset = 30
		expectCauses(t, c.watchFor(20, c.tick), "the metadata log has gone back; no active controller")
		expectCauses(t, c.watchFor(70, c.tick), "the metadata log has gone back; no broker follows the metadata log")
	})
}

func TestTheBrokersAloneShowThatTheMetadataLogHasGoneBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeKRaft(t, false)
		c.cutOff = []*fakeBroker{c.b1(), c.b2()} // they still pass requests on
		c.b1().offset = 100
		c.b2().offset = 100
		c.expectOutcome(c.watchFor(3, nil), "UNDECIDED: the log of controller 1 ends at offset")
		expectCauses(t, c.watchFor(50, c.tick), "the metadata log has gone back")
	})
}

func TestWhoAnswers(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*fakeCluster)
		// answering is asked in place of broker 2.
		answering func(*fakeCluster) *fakeBroker
		want      error
	}{
		{"the right broker", func(*fakeCluster) {}, (*fakeCluster).b2, nil},
		{"another, by its configs", func(*fakeCluster) {}, (*fakeCluster).b1, MisroutedError{1}},
		{"another, by its roles", func(c *fakeCluster) {
			c.addOffsetsTopic()
			c.b1().mayNotDescribeConfigs = true
		}, (*fakeCluster).b1, MisroutedError{1}},
		{"a second leader is not taken for the first", func(c *fakeCluster) {
			c.b2().ledTopic = "orders"
			c.b2().mayNotDescribeConfigs = true
		}, (*fakeCluster).b2, nil},
	} {
		c := newFakeCluster(t)
		test.change(c)
		broker := test.answering(c)
		supported, _ := broker.Versions(t.Context())
		if err := CheckIdentity(t.Context(), broker, 2, supported, broker.metadata(&kmsg.MetadataRequest{})); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", test.name, err, test.want)
		}
	}
}
