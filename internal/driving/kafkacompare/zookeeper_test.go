package kafkacompare

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
)

func inBubble(t *testing.T, name string, test func(t *testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func setZnode(path, data string) func(*fakeCluster) {
	return func(c *fakeCluster) { c.zooKeeper.data[path] = data }
}

func TestZooKeeperAgainstTheBrokers(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*fakeCluster)
		want   string
	}{
		{"healthy", func(*fakeCluster) {}, "PASS: ZooKeeper and 2 brokers agree on the metadata of 1 partition: topics, topic ids, partition counts, leaders, replicas, ISRs, brokers;"},
		{"all brokers are wrong", setZnode(ordersState, `{"controller_epoch":3,"leader":2,"leader_epoch":5,"isr":[1,2]}`), "FAIL: broker 1 and broker 2 are behind ZooKeeper"},
		{"no topic id", setZnode("/brokers/topics/orders", `{"partitions":{"0":[1,2]}}`), "FAIL: divergent"},
		{"another address", setZnode("/brokers/ids/2", `{"endpoints":["CLIENT://[::1]:9092"]}`), "FAIL: divergent"},
		{"a topic that no broker has", setZnode("/brokers/topics/new", `{"partitions":{"0":[1]}}`), "FAIL: divergent"},
		{"a state znode is gone", func(c *fakeCluster) { delete(c.zooKeeper.data, ordersState) }, "FAIL: divergent"},
		{"a topic waits for its first replica", setZnode("/brokers/topics/new", `{"partitions":{"0":[7]}}`), "UNDECIDED: the creation of new has been open"},
		{"a deletion is under way", func(c *fakeCluster) {
			c.zooKeeper.data["/brokers/topics/old"] = `{"partitions":{"0":[1]}}`
			c.zooKeeper.data["/admin/delete_topics/old"] = ""
		}, "PASS"},
		{"a topic that the user may not describe", func(c *fakeCluster) {
			for _, broker := range c.brokers {
				broker.denied = "orders"
			}
		}, "UNDECIDED: this user may not describe 1 topic, such as orders"},
		{"a leftover migration", func(c *fakeCluster) { c.zooKeeper.setMigrationOffset(0) }, "FAIL: /migration is left over"},
		{"a migration that waits", func(c *fakeCluster) { c.zooKeeper.setMigrationOffset(-1) }, "PASS"},
		{"an epoch after a rollback", setZnode("/controller_epoch", "2"), "FAIL: unsafe controller epoch: orders-0 has controller epoch 3"},
		{"ZooKeeper is down", func(c *fakeCluster) { c.zooKeeper.isDown = true }, "UNDECIDED: ZooKeeper was not compared"},
		{"another cluster", setZnode("/cluster/id", `{"id":"other"}`), "ERROR: ZooKeeper was not compared: /cluster/id names the cluster other"},
		{"a wrong chroot", func(c *fakeCluster) {
			c.zooKeeper.data = map[string]string{"/kafka/cluster/id": c.zooKeeper.data["/cluster/id"]}
		}, "ERROR: ZooKeeper was not compared: /cluster/id does not exist, so no Kafka keeps its metadata there; the cluster is below /kafka"},
		{"an ACL hides the topics", func(c *fakeCluster) { c.zooKeeper.hiddenPath = "/brokers/topics" }, "ERROR: ZooKeeper was not compared: an ACL of ZooKeeper hides /brokers/topics"},
		{"a state without a leader", setZnode(ordersState, `{"version":9}`), "ERROR: ZooKeeper was not compared: " + ordersState + " does not have the JSON"},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			test.change(c)
			c.expectOutcome(c.watchFor(50, nil), test.want)
		})
	}
}

// startMigration lets a KRaft controller of an epoch claim ZooKeeper.
func (c *fakeCluster) startMigration(epoch int, offset int64) {
	c.zooKeeper.data["/controller"] = fmt.Sprintf(`{"version":2,"brokerid":11,"kraftControllerEpoch":%d}`, epoch)
	c.zooKeeper.setMigrationOffset(offset)
	for _, broker := range c.brokers {
		broker.isMigrating = true
	}
}

func TestAMigrationWithZooKeeperAlone(t *testing.T) {
	for _, test := range []struct {
		name                             string
		isDualWrite, isWritten, logGrows bool
		epoch                            int
		want                             string
	}{
		{"hybrid", false, true, true, 1, "PASS"},
		{"hybrid and stalled", false, false, true, 1, "FAIL: the KRaft controller has stopped writing to ZooKeeper"},
		{"dual write", true, true, true, 1, "PASS"},
		{"the rollback's election reaches the epoch", true, true, true, 4, "PASS"},
		{"the rollback would stamp a higher epoch", true, true, true, 5, "FAIL: unsafe controller epoch"},
		{"dual write without a quorum", true, false, false, 1, "FAIL: the KRaft controller has stopped writing to ZooKeeper"},
		{"perhaps finalized", true, false, true, 5, "UNDECIDED: ZooKeeper was not compared: the offset in /migration stands still"},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			offset := int64(100)
			c.startMigration(test.epoch, offset)
			v := c.watchFor(50, func() {
				if test.logGrows {
					offset += 2
				}
				if test.isWritten {
					c.zooKeeper.setMigrationOffset(offset)
				}
				if test.isDualWrite {
					c.moveBrokersToKRaft(offset)
				}
			})
			c.expectOutcome(v, test.want)
			if hasAlarmed := c.watch.Verdict(true).Wrong != nil; hasAlarmed != (v.Wrong != nil) {
				t.Errorf("there was an alarm on the way: %v", c.watch.Verdict(true).Wrong)
			}
		})
	}
}

func (c *fakeCluster) moveBrokersToKRaft(offset int64) {
	delete(c.zooKeeper.data, "/brokers/ids/1")
	delete(c.zooKeeper.data, "/brokers/ids/2")
	for _, broker := range c.brokers {
		broker.offset = offset
		broker.quorum = &fakeController{mayNotDescribe: true}
	}
}

func TestAnAlarmEndsOnlyWhenTheCopiesAreSeenToAgree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		healthy := c.zooKeeper.data[ordersState]
		expect := func(wantSymptoms, wantMetric string) {
			t.Helper()
			c.watchFor(50, nil)
			var metrics strings.Builder
			err := c.watch.WriteMetrics(&metrics)
			if got := c.describeSymptoms(); err != nil || got != wantSymptoms || !strings.Contains(metrics.String(), wantMetric) {
				t.Errorf("got %q and %v, want %q and %s in:\n%s", got, err, wantSymptoms, wantMetric, &metrics)
			}
		}
		expect("causes: [], unresolved: []", `field="leader"} 0`)
		c.zooKeeper.data[ordersState] = `{"controller_epoch":3,"leader":2,"leader_epoch":5,"isr":[1,2]}`
		expect("causes: [metadata], unresolved: [broker-1 broker-2]", `field="leader"} 1`)
		c.zooKeeper.isDown = true
		expect("causes: [], unresolved: [broker-1 broker-2]", `field="leader"} 1`)
		c.zooKeeper.isDown = false
		c.zooKeeper.data[ordersState] = healthy
		expect("causes: [], unresolved: []", `field="leader"} 0`)
		c.expectOutcome(c.watch.Verdict(false), "PASS")
		c.expectOutcome(c.watch.Verdict(true), "FAIL: broker 1 and broker 2 are behind")
	})
}

func TestRequestsToZooKeeperKeepTheirRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tree := &znodeTree{session: newFakeCluster(t).zooKeeper, requestInterval: time.Millisecond}
		began := time.Now()
		err := forEach(t.Context(), 1000, func(ctx context.Context, _ int) error {
			_, err := tree.listChildren(ctx, "/brokers/ids")
			return err
		})
		if took := time.Since(began); err != nil || took < time.Second-2*minPause || took > time.Second {
			t.Errorf("1000 requests took %s: %v", took, err)
		}
	})
}

// hungZooKeeper answers nothing until its session is closed.
type hungZooKeeper struct {
	Session
	isClosed context.Context
	close    context.CancelFunc
}

func (z hungZooKeeper) Sync(string) (string, error) {
	<-z.isClosed.Done()
	return "", zk.ErrConnectionClosed
}

func (z hungZooKeeper) Close() error {
	z.close()
	return nil
}

func TestAZooKeeperThatNeverAnswersDoesNotHoldUpThePass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hung hungZooKeeper
		hung.isClosed, hung.close = context.WithCancel(t.Context())
		reader := zooKeeperReader{options: Options{ZnodeRate: 1}, session: hung}
		began := time.Now()
		_, err := reader.read(t.Context(), passScope{isFull: true})
		if err == nil || time.Since(began) != znodeTimeout {
			t.Errorf("got %v after %s", err, time.Since(began))
		}
	})
}
