package migrationtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// In the tests of this file, the store or an address is wrong, and the brokers are not.

// saveData copies a node's data to a folder of a name.
func (c *cluster) saveData(n *node, name string) {
	c.t.Helper()
	c.must("save "+name, os.CopyFS(n.dataDir()+"."+name, os.DirFS(n.dataDir())))
}

// restoreData replaces the data of a node that is down.
func (c *cluster) restoreData(n *node, name string) {
	c.t.Helper()
	c.must("restore "+name, errors.Join(os.RemoveAll(n.dataDir()), os.CopyFS(n.dataDir(), os.DirFS(n.dataDir()+"."+name))))
}

// restoreZooKeeper also replaces the test's client, since ZooKeeper refuses one that has seen a later transaction.
func (c *cluster) restoreZooKeeper(name string) {
	c.t.Helper()
	c.kill(c.zooKeeperServer)
	c.restoreData(c.zooKeeperServer, name)
	c.zooKeeper.Close()
	c.zooKeeper = c.connectToZooKeeper()
	c.startZooKeeper()
}

func TestBrokenByARestoredZooKeeper(t *testing.T) {
	c := start(t, options{})
	flags := []string{c.addrFlag(), c.zooKeeperFlag()}
	c.saveData(c.zooKeeperServer, "old")
	c.createPartition("invoices", 1, 2)
	c.produce(c.broker(1), "invoices", kgo.AllISRAcks(), 1)
	c.moveLeader("orders", 0)
	c.saveData(c.zooKeeperServer, "new")

	c.restoreZooKeeper("old")
	expectCleanPass(t, c.viaBroker1()...) // this ZooKeeper has begun a new epoch, so the controller keeps its session and notices nothing
	r := watchOnce(t, fail, append(flags, shortDelay)...)
	r.expectCauses(t, "ZooKeeper has gone back, as after a restore: it lacks topic invoices and the newest leader of orders-0")
	r.expectNoSafeRemedy(t)
	c.restoreZooKeeper("new")
	c.awaitFullISRs()
	expectCleanPass(t, flags...)
	expectCleanPass(t, c.viaBroker1()...)

	// The operator has no newer data, and has already restarted a broker.
	c.restoreZooKeeper("old")
	c.kill(c.broker(1).node)
	c.startBroker(1)
	r = watchOnce(t, fail, append(flags, shortDelay)...)
	r.expectCauses(t, "ZooKeeper has gone back, as after a restore: it lacks topic invoices")
	r.expectNoSafeRemedy(t)
	watchOnce(t, fail, c.viaBroker1(shortDelay)...)
	for _, b := range c.brokers {
		c.kill(b.node)
	}
	// The result has all that the topic's znode needs.
	invoices := xslices.Find(r.LostTopics, func(topic kafkameta.SavedTopic) bool { return topic.Name == "invoices" })
	if len(invoices.Partitions) != 1 {
		t.Fatalf("the lost topics are %+v", r.LostTopics)
	}
	replicas, err := json.Marshal(invoices.Partitions[0].Replicas)
	c.must("encode the replicas", err)
	c.createZnode("/brokers/topics/invoices", fmt.Sprintf(`{"version":3,"topic_id":%q,"partitions":{"0":%s}}`, invoices.ID, replicas))
	c.setZnodeField(partitionStatePath("orders", 0), "leader_epoch", "20")
	c.startAllBrokers()
	c.awaitFullISRs()
	expectCleanPass(t, flags...)
	ends, err := c.admin.ListEndOffsets(t.Context(), "invoices")
	if end, _ := ends.Lookup("invoices", 0); err != nil || end.Offset != 1 {
		t.Errorf("the acknowledged message is gone: %+v, %v", end, err)
	}
}

// ZooKeeper refuses a client that has seen a later transaction than it has. The controller still believes that it is active.
func TestBrokenByARestoredZooKeeperThatRefusesTheBrokers(t *testing.T) {
	c := start(t, options{})
	c.saveData(c.zooKeeperServer, "old")
	for range 2 { // each start begins an epoch
		c.kill(c.zooKeeperServer)
		c.startZooKeeper()
	}
	controller := c.broker(c.zooKeeperController())
	// A broker reads a new replica's config from ZooKeeper, and so learns of the newest transaction.
	c.createPartition("calm", controller.id, controller.id%brokerCount+1, (controller.id+1)%brokerCount+1)
	c.produce(controller, "calm", kgo.AllISRAcks(), 1)
	c.saveData(c.zooKeeperServer, "new")

	c.kill(c.zooKeeperServer)
	watchOnce(t, undecided, c.viaBroker1(shortDelay)...).expectText(t, "UNDECIDED: ZooKeeper does not answer from here")

	c.restoreZooKeeper("old")
	c.await("the end of the controller's session", func(context.Context) error {
		exists, _, err := c.zooKeeper.Exists(fmt.Sprint(c.options.Chroot, "/brokers/ids/", controller.id))
		if exists {
			return errors.New("it is still registered")
		}
		return err
	})
	r := watchOnce(t, fail, c.viaBroker1(shortDelay)...)
	r.expectCauses(t, fmt.Sprintf("there is no working controller: broker %d has lost its session with ZooKeeper", controller.id))
	r.expectNoSafeRemedy(t)
	c.produce(controller, "calm", kgo.AllISRAcks(), 1)
	r = watchOnce(t, fail, c.viaBroker1(c.zooKeeperFlag(), shortDelay)...)
	r.expectCauses(t, "ZooKeeper has gone back, as after a restore: it lacks topic calm")
	if len(r.LostTopics) != 1 || r.LostTopics[0].ID == "" {
		t.Errorf("the lost topics are %+v", r.LostTopics)
	}
	c.restoreZooKeeper("new")
	c.awaitFullISRs()
	expectCleanPass(t, c.viaBroker1()...)
	expectCleanPass(t, c.viaBroker1(c.zooKeeperFlag())...)
}

// A broker halts if a leader tells it to drop committed records. It stays up only if it ignores that leader for its old epoch.
func TestBrokenByARestoredMetadataLog(t *testing.T) {
	c := startKRaft(t, 1)
	voter := c.controllers[0]
	c.saveData(voter.node, "old")
	c.createTopic("invoices", 200, nil) // which the restored log needs more than a minute to make up for
	c.awaitPartition(c.broker(3), "invoices", func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader >= 0 })
	c.awaitFullISRs()
	c.restartController(voter.id)
	c.restartController(voter.id)
	c.createPartition("in-the-third-epoch", 1, 2, 3)
	c.killController(voter.id)
	c.saveData(voter.node, "new")
	c.restoreData(voter.node, "old")
	c.startController(voter.id)
	r := watchOnce(t, fail, c.viaBroker1(c.firstControllerFlag(), shortDelay)...)
	r.expectCauses(t, "the metadata log has gone back")
	r.expectNoSafeRemedy(t)
	watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectCauses(t, "the metadata log has gone back")
	c.killController(voter.id)
	c.restoreData(voter.node, "new")
	c.startController(voter.id)
	c.awaitFullISRs()
	expectCleanPass(t, c.viaBroker1(c.firstControllerFlag())...)
}

func TestBrokenByAnAddressThatLeadsElsewhere(t *testing.T) {
	c := newKRaft(t, 1)
	second := c.broker(2)
	advertised := c.unusedAddress()
	route := func(to *broker) *proxy {
		p, err := startProxy(advertised, to.address)
		c.must("start a proxy", err)
		t.Cleanup(p.close)
		return p
	}
	forwarder := route(second)
	second.overrides["advertised.listeners"] = fmt.Sprintf("INTERNAL://%s,CLIENT://%s", byHostName(second.internalAddress), advertised)
	c.startVoters()
	c.startAllBrokers()
	c.createInitialMetadata()
	forwarder.close()
	forwarder = route(c.broker(1))
	for _, flags := range [][]string{c.viaBroker1(), c.viaBroker1(c.firstControllerFlag(), shortDelay)} {
		r := watchOnce(t, fail, flags...)
		r.expectCauses(t, "the address of broker 2 leads to broker 1")
		r.expectNoSafeRemedy(t)
		if len(r.Differences) > 0 {
			t.Errorf("a healthy broker is blamed: %+v", r.Differences)
		}
	}
	forwarder.close()
	route(second)
	watchOnce(t, pass, c.viaBroker1(c.firstControllerFlag())...).expectText(t, "through the listener CLIENT", "other listeners lead: INTERNAL")

	c.run("no follower reaches one leader", func(t *testing.T) {
		c.createPartition("unreplicated", 1, 2, 3)
		heal := cut(second.toBrokers[0], c.broker(3).toBrokers[0])
		c.produce(c.broker(1), "unreplicated", kgo.LeaderAck(), 1)
		c.awaitPartition(c.broker(1), "unreplicated", func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.ISR) == 1 })
		r := watchOnce(t, fail, c.viaBroker1(c.firstControllerFlag())...)
		r.expectCauses(t, "broker 2 and broker 3 copy no records from their leader, broker 1")
		r.expectNoSafeRemedy(t)
		heal()
		c.awaitFullISRs()
		c.expectCleanPasses()
	})
}
