package migrationtest

import (
	"encoding/json"
	"net"
	"testing"

	"github.com/go-zookeeper/zk"
)

var allBrokers = []string{"broker 1", "broker 2", "broker 3"}

// Each case is checked from both sides: the watch passes before it and after its repair.
func TestDivergencesUpToTheHybridPhase(t *testing.T) {
	c := start(t, options{Chroot: "/kafka", EarlySnapshots: true})
	c.run("healthy with ZooKeeper", func(t *testing.T) {
		watchOnce(t, pass, c.addrFlag(), c.zooKeeperFlag()).expectPhase(t, "zookeeper")
		watchOnce(t, pass, c.addrFlag(), "--all-metadata")
	})
	c.run("one server of ZooKeeper hangs", func(t *testing.T) {
		hung, err := net.Listen("tcp", "127.0.0.1:0")
		c.must("listen", err)
		defer hung.Close()
		watchOnce(t, pass, c.addrFlag(), "--zookeeper="+hung.Addr().String()+","+c.zooKeeperConnect())
	})
	c.run("wrong addresses", func(t *testing.T) {
		watchOnce(t, unusable, c.addrFlag(), "--zookeeper="+c.zooKeeperAddress()).expectText(t, "the cluster is below /kafka")
		watchOnce(t, unusable, c.addrFlag(), "--controllers="+c.brokerAddresses()[0]).expectText(t, "not the listener of a KRaft controller")
	})
	c.run("topic id removed", func(t *testing.T) {
		id := c.removeTopicID("events")
		r := watchOnce(t, fail, c.addrFlag(), c.zooKeeperFlag(), shortDelay)
		r.expectDifference(t, difference{"topic-id", "events", "divergent", allBrokers})
		r.expectText(t, id)
		watchOnce(t, pass, c.addrFlag()).expectText(t, "not checked: whether the brokers agree with ZooKeeper")
		c.restoreTopicID("events", id)
		watchOnce(t, pass, c.addrFlag(), c.zooKeeperFlag())
	})
	c.run("leader changed only in ZooKeeper", func(t *testing.T) {
		restore := c.editLeader("orders", 1)
		watchOnce(t, fail, c.addrFlag(), c.zooKeeperFlag(), shortDelay).expectDifference(t, difference{"leader", "orders", "lag", allBrokers})
		restore()
	})
	c.startControllers()
	c.run("healthy while waiting", func(t *testing.T) { watchOnce(t, pass, c.allCopies()...).expectPhase(t, "waiting") })
	c.enterHybrid()
	c.awaitSnapshot()
	c.run("healthy in the hybrid phase", func(t *testing.T) {
		watchOnce(t, pass, c.allCopies()...).expectPhase(t, "hybrid")
		watchOnce(t, undecided, c.addrFlag(), c.zooKeeperFlag()).expectPhase(t, "hybrid")
		watchOnce(t, undecided, c.addrFlag(), c.controllersFlag()).expectPhase(t, "hybrid")
	})
	c.run("only quota removed", func(t *testing.T) {
		t.Log(c.removeOnlyQuota())
		r := watchOnce(t, fail, c.allCopies()...)
		r.expectDifference(t, difference{"quota", "", "divergent", []string{"ZooKeeper"}})
		r.expectText(t, "a rollback now would bring back the quota")
		c.repairQuota()
		watchOnce(t, pass, c.allCopies()...)
	})
	c.run("ZooKeeper is down", func(t *testing.T) {
		changes := c.changeWhileZooKeeperIsDown()
		r := watchOnce(t, fail, c.allCopies(shortDelay)...)
		r.expectDifference(t, difference{"leader", "orders", "lag", allBrokers})
		r.expectText(t, changes.topic, "ZooKeeper was not compared")
		r.expectNoDivergence(t)
		watchOnce(t, undecided, c.addrFlag(), c.zooKeeperFlag(), shortDelay)
		c.repairUnwrittenChanges(changes)
		watchOnce(t, pass, c.allCopies()...)
	})
	c.run("the controller's session expires", func(t *testing.T) {
		changes := c.dropChangesByExpiredSession()
		r := watchOnce(t, fail, c.allCopies(shortDelay)...)
		r.expectHazards(t)
		r.expectText(t, "FAIL: divergent: ZooKeeper", "a rollback now would lose the topic "+changes.topic)
		c.repairUnwrittenChanges(changes)
		watchOnce(t, pass, c.allCopies()...)
	})
	c.run("ZooKeeper is behind before a rollback", func(t *testing.T) {
		changes := c.leaveZooKeeperBehind()
		r := watchOnce(t, fail, c.allCopies(shortDelay)...)
		r.expectHazards(t, "migration-stalled")
		r.expectNoDivergence(t)
		r.expectText(t, "a rollback now would lose the topic "+changes.topic, "a rollback now would lose the ACL (Allow "+changes.principal,
			"a rollback now would set the leader of orders-0 back")
		watchOnce(t, fail, c.addrFlag(), c.zooKeeperFlag(), shortDelay).expectHazards(t, "migration-stalled")
		migration, _, err := c.zooKeeper.Get(c.znodePath("/migration"))
		c.must("read /migration", err)
		c.rollBack()
		c.confirmZooKeeperLacksTopicAndACL(changes)
		watchOnce(t, pass, c.addrFlag(), c.zooKeeperFlag()).expectPhase(t, "zookeeper")

		_, err = c.zooKeeper.Create(c.znodePath("/migration"), migration, 0, zk.WorldACL(zk.PermAll))
		c.must("create /migration again", err)
		watchOnce(t, fail, c.addrFlag(), c.zooKeeperFlag()).expectHazards(t, "migration-leftover")
		c.must("delete /migration", c.zooKeeper.Delete(c.znodePath("/migration"), anyVersion))
		expectCleanPass(t, c.addrFlag(), c.zooKeeperFlag())
	})
}

// editLeader names another leader and the next epoch in a partition's znode, as some runbooks do by hand.
func (c *cluster) editLeader(topic string, partition int32) (restore func()) {
	path := c.znodePath(partitionStatePath(topic, partition))
	original, _, err := c.zooKeeper.Get(path)
	c.must("read "+path, err)
	var state struct {
		Version         int     `json:"version"`
		ControllerEpoch int32   `json:"controller_epoch"`
		Leader          int32   `json:"leader"`
		LeaderEpoch     int32   `json:"leader_epoch"`
		ISR             []int32 `json:"isr"`
	}
	c.must("decode "+path, json.Unmarshal(original, &state))
	state.Leader = state.Leader%brokerCount + 1
	state.LeaderEpoch++
	edited, err := json.Marshal(state)
	c.must("encode "+path, err)
	write := func(data []byte) {
		_, err := c.zooKeeper.Set(path, data, anyVersion)
		c.must("write "+path, err)
	}
	write(edited)
	return func() { write(original) }
}

func TestUnsafeEpochInDualWrite(t *testing.T) {
	c := start(t, options{Controllers: 3})
	c.startControllers()
	c.enterHybrid()
	c.enterDualWrite()
	c.run("epoch ahead", func(t *testing.T) {
		t.Logf("%+v", c.raiseKRaftEpoch())
		for _, flags := range [][]string{c.allCopies(), {c.addrFlag(), c.zooKeeperFlag()}} {
			r := watchOnce(t, fail, flags...)
			r.expectPhase(t, "dual-write")
			r.expectHazards(t, "controller-epoch-ahead")
			r.expectText(t, "a rollback now would break the election of leaders")
		}
		_, err := c.zooKeeper.Set(c.znodePath("/controller_epoch"), []byte("1000"), anyVersion)
		c.must("raise /controller_epoch", err)
		c.restartController(c.awaitQuorum().leaderID)
		c.awaitZooKeeperCaughtUp()
		watchOnce(t, pass, c.allCopies()...).expectPhase(t, "dual-write")
	})
	c.finalize()
	c.createTopic("only-in-the-log", 2, nil)
	c.run("finalized", func(t *testing.T) {
		watchOnce(t, pass, c.allCopies()...).expectPhase(t, "finalized")
		watchOnce(t, undecided, c.addrFlag(), c.zooKeeperFlag(), shortDelay).expectText(t, "finalized or has stalled")
	})
}
